using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Configuration;
using Webhook.Cluster.Hosting.Options;
using Webhook.Cluster.Security;

namespace Webhook.Tests.Security;

public sealed class ApiKeyRulesTests
{
    private const string Key = "one-value-for-two-entries";

    private static readonly string Hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(Key)));

    public static TheoryData<string, string> SameKey => new()
    {
        { $"Key={Key}", $"Key={Key}" },
        { $"Key={Key}", $"KeyHash={Hash}" },
        { $"KeyHash={Hash.ToUpperInvariant()}", $"KeyHash={Hash}" },
    };

    [Theory]
    [MemberData(nameof(SameKey))]
    public void Duplicate_key_with_another_role_prevents_startup(string first, string second)
    {
        var (options, faults, _) = Read(first, second, "operator");
        Assert.Null(options);
        AssertNamesBothEntries(Assert.Single(faults));
    }

    [Theory]
    [MemberData(nameof(SameKey))]
    public void Duplicate_key_with_the_same_role_is_a_warning(string first, string second)
    {
        var (options, _, notes) = Read(first, second, "sender");
        Assert.NotNull(options);
        AssertNamesBothEntries(Assert.Single(notes));
    }

    [Fact]
    public void Distinct_keys_cause_no_warning()
    {
        var (options, _, notes) = Read($"Key={Key}", $"Key={Key.ToUpperInvariant()}", "operator");
        Assert.NotNull(options);
        Assert.Empty(notes);
    }

    [Fact]
    public void Key_works_next_to_an_empty_hash() =>
        Assert.NotNull(new ApiKeyRing([new() { Name = "lessons", Key = Key, KeyHash = "", Role = ApiRole.Sender }]).Find(Key));

    private static void AssertNamesBothEntries(string message)
    {
        Assert.All(["ApiKeys:0", "lessons", "ApiKeys:1", "imports"], word => Assert.Contains(word, message, StringComparison.Ordinal));
        Assert.All([Key, Hash], secret => Assert.DoesNotContain(secret, message, StringComparison.OrdinalIgnoreCase));
    }

    private static OptionsResult Read(string first, string second, string secondRole)
    {
        string[] settings = ["0:Name=lessons", "0:Role=sender", $"0:{first}", "1:Name=imports", $"1:Role={secondRole}", $"1:{second}"];
        return OptionsReader.Read(new ConfigurationBuilder().AddCommandLine([.. settings.Select(s => $"--Webhook:ApiKeys:{s}")]).Build());
    }
}
