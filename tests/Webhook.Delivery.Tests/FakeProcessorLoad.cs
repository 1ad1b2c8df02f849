using System.Collections.Concurrent;
using Webhook.Delivery;

namespace Webhook.Tests.Delivery;

/// <summary>Two processors with a load that the test sets. The real thread pool also has the work of all other tests.</summary>
internal sealed class FakeProcessorLoad : IProcessorLoad
{
    private readonly ConcurrentQueue<Action> _waiting = new();

    public int Processors => 2;

    public long Backlog { get; set; }

    /// <summary>Whether an action is waiting for <see cref="ServeBacklog"/>.</summary>
    public bool IsAwaited => !_waiting.IsEmpty;

    public void RunAfterBacklog(Action action) => _waiting.Enqueue(action);

    /// <summary>Runs the actions that were waiting, but not those that they add. <see cref="Backlog"/> stays as it is.</summary>
    public void ServeBacklog()
    {
        for (var left = _waiting.Count; left > 0 && _waiting.TryDequeue(out var action); left--)
        {
            action();
        }
    }
}
