[assembly: TestFramework("Webhook.Tests.TestRun", "Webhook.Sender.Tests")]
// Most tests wait more than they compute.
[assembly: CollectionBehavior(MaxParallelThreads = 6)]
