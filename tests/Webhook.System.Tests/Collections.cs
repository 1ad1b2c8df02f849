namespace Webhook.Tests;

/// <summary>Tests that start or kill nodes of their own again and again: one after the other, beside all others.</summary>
[CollectionDefinition(nameof(Crashes))]
public sealed class Crashes;

/// <summary>Tests that stop, kill and freeze three node processes: one after the other, beside all others.</summary>
[CollectionDefinition(nameof(SharedCluster))]
public sealed class SharedCluster : ICollectionFixture<NodeTrio>;

/// <summary>Tests that look at pages of one cluster: one after the other, beside all that do not have to be alone.</summary>
[CollectionDefinition(nameof(Browsers))]
public sealed class Browsers : ICollectionFixture<Browser.DashboardCluster>;
