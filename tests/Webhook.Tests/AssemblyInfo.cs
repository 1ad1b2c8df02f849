[assembly: TestFramework("Webhook.Tests.TestRun", "Webhook.Tests")]
// Most tests wait more than they compute.
[assembly: CollectionBehavior(MaxParallelThreads = 6)]
