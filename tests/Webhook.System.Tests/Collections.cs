namespace Webhook.Tests;

/// <summary>Tests that start or kill nodes of their own again and again: one after the other, beside all others.</summary>
[CollectionDefinition(nameof(Crashes))]
public sealed class Crashes;

/// <summary>Tests that print by Spectre.Console in this process, which has one console for all: one after the other, beside all others.</summary>
[CollectionDefinition(nameof(Consoles))]
public sealed class Consoles;

/// <summary>Tests that turn tracing on for this whole process, or take thousands of its sockets: before those that would notice.</summary>
[CollectionDefinition(nameof(WholeProcess))]
public sealed class WholeProcess;

/// <summary>Tests that stop, kill and freeze three node processes: one after the other, beside all others.</summary>
[CollectionDefinition(nameof(SharedCluster))]
public sealed class SharedCluster : ICollectionFixture<NodeTrio>;

/// <summary>Tests that look at pages of one cluster: one after the other, beside all that do not have to be alone.</summary>
[CollectionDefinition(nameof(Browsers))]
public sealed class Browsers : ICollectionFixture<Browser.DashboardCluster>;
