using System.Collections.Concurrent;
using Webhook.Delivery;
using Webhook.Domain;

namespace Webhook.Tests.Actors;

/// <summary>Stands in for HTTP in the actor's own specs: keeps each POST until the test says how it ended.</summary>
internal sealed class FakePostQueue(Func<DateTimeOffset> now) : IPostQueue
{
    private readonly BlockingCollection<Post> _posts = [];

    public IPendingPost Enqueue(PostRequest request, DateTimeOffset due, bool isAfterTimeout, Action<PostResult?> ended)
    {
        var post = new Post(request, due, isAfterTimeout, now, ended) { IsQueued = !HasPermits };
        _posts.Add(post);
        return post;
    }

    /// <summary>Whether POSTs begin; else they wait for a place.</summary>
    public bool HasPermits { get; set; } = true;

    /// <summary>The next POST; fails when none begins.</summary>
    public Post Next() => _posts.TryTake(out var post, TimeSpan.FromSeconds(10))
        ? post
        : throw new TimeoutException("A POST was expected; none began within 10 s.");

    /// <summary>How many POSTs began that the test has not looked at.</summary>
    public int Unseen => _posts.Count;

    internal sealed class Post(PostRequest request, DateTimeOffset due, bool isAfterTimeout, Func<DateTimeOffset> now, Action<PostResult?> ended) : IPendingPost
    {
        private readonly DateTimeOffset _startedAt = now();

        public PostRequest Request { get; } = request;

        public DateTimeOffset Due { get; } = due;

        public bool Slow { get; } = isAfterTimeout;

        public bool IsQueued { get; init; }

        public bool IsWithdrawn { get; private set; }

        public DateTimeOffset StartedAt => _startedAt;

        public bool Withdraw()
        {
            if (!IsQueued || IsWithdrawn)
            {
                return IsQueued;
            }

            IsWithdrawn = true;
            ended(null);
            return true;
        }

        /// <summary>The endpoint was not reached, so no other event is tried.</summary>
        public void Unreached() => ended(
            new PostResult(Outcome.Failed, null, "Connection refused.", "", null, false, _startedAt, now() - _startedAt));

        public void Answer(int status, TimeSpan? retryAfter = null) => ended(
            new PostResult(AttemptRules.Classify(status), status, null, "", retryAfter, false, _startedAt, now() - _startedAt) { Reached = true });
    }
}
