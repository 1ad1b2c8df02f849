namespace Webhook.Tests.Released;

[Trait("Category", "Gate")]
public sealed class RollingUpdateTests(SharedPostgres postgres) : IClassFixture<SharedPostgres>
{
    [Fact]
    public async Task The_previous_release_is_updated_node_by_node_under_traffic_and_loses_nothing() =>
        await RollingUpdate.AssertLosesNothingAsync(ReleasedState.Previous.Version, await postgres.NewDatabaseAsync());
}
