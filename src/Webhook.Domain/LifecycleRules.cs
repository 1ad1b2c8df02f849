using static Webhook.Domain.Lifecycle;
using static Webhook.Domain.LifecycleTrigger;

namespace Webhook.Domain;

/// <summary>
/// Every transition of an actor's <see cref="Lifecycle"/>. <c>docs/decisions/one-actor-per-subscription.md</c> has the diagram.
/// </summary>
public static class LifecycleRules
{
    public static Lifecycle After(this Lifecycle state, LifecycleTrigger trigger) => (state, trigger) switch
    {
        (Unloaded, Admitted) => Recovering,
        (Recovering, StateWasKept) => Repairing,
        (Recovering or Repairing, Ready) => Running,

        // A running check takes on the latest purpose, but nothing replaces a hand-off.
        (Running, PossibleLoss) => Checking,
        (Running or Checking or CheckingToUnload, Idle) => CheckingToPassivate,
        (Running or Checking or CheckingToPassivate, LowMemory) => CheckingToUnload,
        (_, HandOff) when state.IsLoaded() => CheckingToStop,
        (_, DatabaseCheckEnded) when state.IsChecking() => Running,

        (Running, Passivate) => Passivating,
        (Passivating, RequestReturned) => Running,
        (_, Stop) => Stopped,
        _ => state,
    };

    public static bool IsChecking(this Lifecycle state) =>
        state is Checking or CheckingToPassivate or CheckingToUnload or CheckingToStop;

    /// <summary>Whether the actor has the subscription's whole state.</summary>
    public static bool IsLoaded(this Lifecycle state) => state is not (Unloaded or Recovering or Repairing or Stopped);
}
