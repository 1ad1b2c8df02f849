namespace Webhook.Tests;

/// <summary>The Standard Webhooks library for Node.js, and what stands in for those that no registry here has.</summary>
internal static class ReferenceLibrary
{
    public static readonly string Folder = Repository.PathOf("tests", "standardwebhooks");

    public static Task InstallAsync() => NpmPackages.InstallAsync(Folder);
}
