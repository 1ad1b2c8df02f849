using Microsoft.AspNetCore.DataProtection;
using Webhook.Delivery;
using Secret = Webhook.Domain.Secret;

namespace Webhook.Tests.Delivery;

/// <summary>Encrypts secrets with an in-memory key. Another instance cannot decrypt them.</summary>
internal sealed class TestVault : ISecretDecryptor
{
    private readonly IDataProtector _protector = new EphemeralDataProtectionProvider().CreateProtector(nameof(TestVault));

    public static TestVault Shared { get; } = new();

    public Secret Encrypt(Secret secret) => new(_protector.Protect(secret.Value)) { IsEncrypted = true };

    public Secret Decrypt(Secret secret) => secret.IsEncrypted ? new Secret(_protector.Unprotect(secret.Value)) : secret;
}
