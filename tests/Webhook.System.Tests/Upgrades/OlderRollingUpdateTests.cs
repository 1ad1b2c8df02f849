using Webhook.Tests.Released;

namespace Webhook.Tests.Upgrades;

public sealed class OlderRollingUpdateTests(SharedPostgres postgres) : IClassFixture<SharedPostgres>
{
    public static TheoryData<string> OlderVersions => [.. ReleasedState.Versions.SkipLast(1)];

    [Theory]
    [MemberData(nameof(OlderVersions))]
    public async Task An_older_release_is_updated_node_by_node_under_traffic_and_loses_nothing(string version) =>
        await RollingUpdate.AssertLosesNothingAsync(version, await postgres.NewDatabaseAsync());
}
