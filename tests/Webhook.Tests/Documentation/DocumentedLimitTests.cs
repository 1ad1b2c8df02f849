using System.Reflection;
using MySqlConnector;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Clustering;
using Webhook.Cluster.Hosting;
using Webhook.Cluster.Security;
using Webhook.Cluster.Subscriptions.History;
using Webhook.Cluster.Subscriptions.Rejections;
using Webhook.Cluster.Subscriptions.Retention;
using Webhook.Cluster.Sweeps;
using Webhook.Delivery;
using Webhook.Domain;
using Webhook.Persistence;
using Webhook.Persistence.Hosts;
using Webhook.Persistence.MySql;
using Webhook.Persistence.Sqlite;

namespace Webhook.Tests.Documentation;

/// <summary>
/// The manual's numbers that are too slow or too large for a quick test to reach. Change the manual together with a number here.
/// </summary>
public sealed class DocumentedLimitTests
{
    [Fact]
    public void Rate_limits_match_the_API_page()
    {
        Assert.Equal(512, ApiLimits.MaxConcurrency);
        Assert.Equal(10_000, ApiLimits.KeyRequestsPerSecond);
        Assert.Equal(100, ApiLimits.AnonymousBurst);
        Assert.Equal(10, ApiLimits.AnonymousRequestsPerSecond);
        Assert.Equal(2_048, Constant(typeof(ApiLimits), "MaxConnectionsPerNetwork"));
    }

    [Fact]
    public void Timeouts_match_the_failover_page()
    {
        Assert.Equal(TimeSpan.FromSeconds(10), WriteGate.Lease);
        Assert.Equal(TimeSpan.FromSeconds(30), EvictionRules.DatabaseGracePeriod);
        Assert.Equal(TimeSpan.FromSeconds(13), PeerFailure.ResolverDelay);
        Assert.Equal(TimeSpan.FromSeconds(20), SeedNodePolicy.MemberWindow);
        Assert.Equal(TimeSpan.FromSeconds(3), PrimarySelector.ShortTimeout);
        Assert.Equal(TimeSpan.FromSeconds(10), Constant(typeof(SubscriptionClient), "DefaultTimeout"));
        Assert.Equal(TimeSpan.FromSeconds(1), Constant(typeof(HeartbeatLoop), "HeartbeatInterval"));
        Assert.Equal(TimeSpan.FromSeconds(2), Constant(typeof(HeartbeatLoop), "LoneHeartbeatInterval"));
    }

    [Fact]
    public void A_search_stops_after_two_seconds() =>
        Assert.Equal(TimeSpan.FromSeconds(2), new SearchLimiter().Timeout);

    [Fact]
    public void A_node_allows_one_request_for_each_MiB_from_1024_to_10000()
    {
        Assert.Equal(1024L * 1024, Constant(typeof(DeliveryLimiter), "BytesPerPost"));
        Assert.Equal(1_024L, Constant(typeof(DeliveryLimiter), "MinDefaultLimit"));
        Assert.Equal(10_000L, Constant(typeof(DeliveryLimiter), "MaxDefaultLimit"));
    }

    [Fact]
    public void A_node_has_at_most_4000_events_to_write() =>
        Assert.Equal(4_000, Constant(typeof(ActorSetup), "MaxPendingEvents"));

    [Fact]
    public void A_subscription_tracks_10000_rejections() => Assert.Equal(10_000, RejectionTable.MaxTracked);

    [Fact]
    public void Sweeps_run_every_six_hours_and_delete_payloads_within_a_day()
    {
        Assert.Equal(TimeSpan.FromHours(6), RetentionSweep.Interval);
        Assert.Equal(TimeSpan.FromHours(6), Constant(typeof(ExpirySweep), "Interval"));
        Assert.InRange(RetentionSweep.Interval + RetentionRules.LateAfter, TimeSpan.Zero, TimeSpan.FromDays(1));
    }

    [Fact]
    public void A_write_waits_15_seconds_for_a_connection() =>
        Assert.Equal(TimeSpan.FromSeconds(15), Constant(typeof(ConnectionOpener), "PoolTimeout"));

    [Fact]
    public void MySQL_has_a_pool_of_20_and_a_command_timeout_of_15_seconds()
    {
        var settings = new MySqlConnectionStringBuilder(MySqlConnections.ApplyDefaults("Server=db;Database=webhook"));
        Assert.Equal((20u, 15u), (settings.MaximumPoolSize, settings.DefaultCommandTimeout));
    }

    [Fact]
    public void SQLite_rewrites_up_to_256_MiB_and_then_works_for_ten_times_as_long()
    {
        var parameters = typeof(SqliteWipe).GetConstructors().Single().GetParameters();
        Assert.Equal(256L, parameters.Single(parameter => parameter.Name == "maxMebibytes").DefaultValue);
        Assert.Equal(10, Constant(typeof(SqliteWipe), "PauseFactor"));
    }

    private static object? Constant(Type type, string name)
    {
        var field = type.GetField(name, BindingFlags.Static | BindingFlags.NonPublic);
        Assert.True(field is not null, $"{type.Name} has no private constant {name}.");
        return field.GetValue(null);
    }
}
