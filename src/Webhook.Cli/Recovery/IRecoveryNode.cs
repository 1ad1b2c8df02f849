using Webhook.Domain;
using Webhook.Domain.Verification;

namespace Webhook.Cli.Recovery;

/// <summary>The lone node on which <c>database recover</c> works. It neither accepts nor delivers events.</summary>
internal interface IRecoveryNode : IAsyncDisposable
{
    IDatabaseVerifier Verifier { get; }

    /// <summary>Completes when the started node begins to shut down. The result is whether a signal asked for that.</summary>
    Task<bool> Stopping { get; }

    /// <summary>Returns the node's URL once it is ready. From then on, it keeps other nodes out.</summary>
    /// <exception cref="RecoveryException">Another node is running, or this node cannot start.</exception>
    Task<Uri> StartAsync();

    /// <inheritdoc cref="SecretReader"/>
    Secret? ReadSecret(string id, string field, string encrypted);

    /// <inheritdoc cref="RejectionEraser"/>
    Task<IReadOnlyList<int>> EraseRejectionsAsync(IEnumerable<LearnerKey> learners);

    /// <inheritdoc cref="OptOutRestorer"/>
    Task RestoreOptOutAsync(AuditChange optOut);

    /// <summary>Records the export's time in the audit log, so that a later run can recognize an older export.</summary>
    void AuditImport(DateTimeOffset exportedAt);

    /// <summary>Signs all staff out, and lets nodes bootstrap on the restored database. Works during shutdown.</summary>
    /// <exception cref="System.Data.Common.DbException">The database is unavailable.</exception>
    Task MarkRecoveredAsync();
}

/// <summary>Repeats an opt-out from emails, unless the contact's status has changed since.</summary>
internal delegate Task OptOutRestorer(AuditChange optOut);

/// <summary>A recovery cannot continue. The message says why, and what to do.</summary>
internal sealed class RecoveryException(string message) : Exception(message);
