using Webhook.Domain;

namespace Webhook.Tests.Subscriptions.Learners;

internal static class HashCollision
{
    /// <summary>Two learner ids with the same 32-bit hash.</summary>
    public static readonly (string First, string Second) Ids = FindCollision();

    private static (string, string) FindCollision()
    {
        var seen = new Dictionary<LearnerHash, string>();
        for (var i = 0; ; i++)
        {
            var id = $"learner-{i}-{i % 977}";
            var hash = LearnerHash.From(new LearnerKey(null, id));
            if (!seen.TryAdd(hash, id))
            {
                return (seen[hash], id);
            }
        }
    }
}
