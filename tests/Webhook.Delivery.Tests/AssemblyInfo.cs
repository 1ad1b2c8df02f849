[assembly: TestFramework("Webhook.Tests.TestRun", "Webhook.Delivery.Tests")]
// Most tests wait more than they compute.
[assembly: CollectionBehavior(MaxParallelThreads = 6)]
