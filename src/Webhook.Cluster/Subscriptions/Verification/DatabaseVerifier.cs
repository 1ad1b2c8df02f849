using System.Runtime.CompilerServices;
using System.Runtime.Serialization;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Actors.Serialization;
using Webhook.Cluster.Security.Encryption;
using Webhook.Cluster.Subscriptions.Learners;
using Webhook.Domain;
using Webhook.Domain.Events;
using Webhook.Domain.Verification;
using Webhook.Persistence;

namespace Webhook.Cluster.Subscriptions.Verification;

/// <summary>
/// Implements <c>database verify</c>: passes each subscription's stored data to <see cref="JournalCheck"/>, and decrypts its
/// secrets. Each subscription is read in one transaction, or a concurrent sweep would look like damage.
/// </summary>
/// <param name="location">Names the database.</param>
/// <param name="connect">Creates the connection.</param>
/// <param name="openKeys">Creates the key ring.</param>
/// <param name="tables">The tables besides the journal's.</param>
/// <param name="statementRetention">How long events appear in delivery statements.</param>
/// <param name="clock">Decides what may have expired.</param>
internal sealed class DatabaseVerifier(
    string location, Func<ReadOnlyDatabase> connect, Func<ReadOnlyDatabase, ReadOnlyKeyRing> openKeys,
    IEnumerable<TableDefinition> tables, TimeSpan statementRetention, TimeProvider clock) : IDatabaseVerifier
{
    public string Location => location;

    public async Task<DatabaseReport> VerifySharedDataAsync(CancellationToken cancellation)
    {
        await using var database = connect();
        using var keys = openKeys(database);
        var stored = await StoredSubscriptions.OpenAsync(database, cancellation);
        if (await SchemaCheck.FindMissingKeysAsync(database, tables, cancellation) is { Count: > 0 } missing)
        {
            return new DatabaseReport { MissingKeys = missing };
        }

        var report = new DatabaseReport
        {
            KeyProblem = (await keys.ReadAsync(cancellation)).LockOut,
        };
        try
        {
            var stores = await ShardingCheck.RunAsync(database, stored, cancellation);
            return report with
            {
                ShardingDamage = [.. stores.Select(store => store.Problem).OfType<string>()],
                NewestRecordAt = stores.Max(store => store.NewestRecordAt),
            };
        }
        catch (Exception e) when (ReadOnlyDatabase.IsCorruption(e))
        {
            // Subscriptions' records share these pages, so the verification must go on and name the damaged ones.
            return report with
            {
                ShardingDamage = [$"The records cannot be read: {DatabaseFault.Describe(e)}."],
                IsFileCorrupt = true,
            };
        }
    }

    /// <summary>Whether a subscription's records are damaged. Its secrets don't count, because they can be set again.</summary>
    public async Task<bool> HasDamagedRecordsAsync(string id, CancellationToken cancellation)
    {
        await using var database = connect();
        var stored = await StoredSubscriptions.OpenAsync(database, cancellation);
        var report = new SubscriptionReport(id);
        await database.ReadConsistentlyAsync(
            () => RecoverAsync(stored, report, static _ => { }, cancellation), cancellation);
        return report.Damage.Count > 0;
    }

    public async IAsyncEnumerable<SubscriptionReport> VerifyAsync(
        IEnumerable<LearnerKey> learners, Action<VerificationProgress> onProgress,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        var candidates = new LearnerCandidates(learners);
        await using var database = connect();
        using var keys = openKeys(database);
        var stored = await StoredSubscriptions.OpenAsync(database, cancellation);
        var progress = new VerificationProgress(0, await stored.EstimateCountAsync(cancellation), 0);
        await foreach (var id in stored.ReadIdsAsync(cancellation))
        {
            var report = new SubscriptionReport(id);
            SubscriptionState? state = null;
            await database.ReadConsistentlyAsync(
                async () => state = await RecoverAsync(stored, report, OnRecord, cancellation), cancellation);
            candidates.Collect(state?.Held ?? EventQueue.None, report.Learners);
            if (state?.Settings is { } settings)
            {
                await CheckSecretsAsync(keys, settings, state.IsCancelled, report, cancellation);
            }

            onProgress(progress = progress with { Subscriptions = progress.Subscriptions + 1 });
            yield return report;

            void OnRecord(SubscriptionEvent? record)
            {
                if (record is not null)
                {
                    candidates.Collect(record, report.Learners);
                }

                onProgress(progress = progress with { Records = progress.Records + 1 });
            }
        }
    }

    /// <summary>Returns null if a node could not deserialize the row as a <typeparamref name="T"/>.</summary>
    private static T? TryRead<T>(StoredRow row)
        where T : class
    {
        try
        {
            return row.SerializerId == JournalSerializer.Number
                ? JournalRecords.Table.Read(row.Content, row.Manifest) as T
                : null;
        }
        catch (SerializationException)
        {
            return null;
        }
    }

    /// <summary>Returns the recovered state, or null if recovery cannot finish.</summary>
    /// <remarks><paramref name="onRecord"/> gets null for a deleted or unreadable record.</remarks>
    private async Task<SubscriptionState?> RecoverAsync(
        StoredSubscriptions stored, SubscriptionReport report, Action<SubscriptionEvent?> onRecord,
        CancellationToken cancellation)
    {
        var persistenceId = SubscriptionActor.PersistenceIdOf(report.Id);
        try
        {
            var snapshot = await stored.ReadSnapshotAsync(persistenceId, cancellation);
            var start = snapshot is null ? SubscriptionState.Initial : TryRead<SubscriptionSnapshot>(snapshot)?.State;
            if (start is null || start.LastRecord != (snapshot?.Record ?? 0))
            {
                report.Damage.Add(
                    $"The snapshot at record {snapshot?.Record} is corrupt, or was written by a newer version.");
                return null;
            }

            var check = new JournalCheck(report, start, clock.GetUtcNow() - statementRetention);
            await foreach (var row in stored.ReadRecordsAsync(persistenceId, 0, cancellation))
            {
                report.NewestRecordAt = row.CreatedAt > report.NewestRecordAt ? row.CreatedAt : report.NewestRecordAt;
                var isDeleted = row.IsDeleted || row.Manifest == JournalRecords.Deleted;
                var record = isDeleted ? null : TryRead<SubscriptionEvent>(row);
                if (isDeleted)
                {
                    check.AddDeleted(row.Record);
                }
                else if (record is not null)
                {
                    check.Add(row.Record, record, isRestored: row.Writer == nameof(LostRecords));
                }
                else
                {
                    check.AddUnreadable(row.Record);
                }

                onRecord(record);
            }

            check.Close(await stored.ReadListedRecordAsync(report.Id, cancellation));
            return check.State;
        }
        catch (Exception e) when (ReadOnlyDatabase.IsCorruption(e))
        {
            report.Damage.Add($"The records cannot be read: {DatabaseFault.Describe(e)}.");
            return null;
        }
    }

    private async Task CheckSecretsAsync(
        ReadOnlyKeyRing keys, SubscriptionSettings settings, bool isCancelled, SubscriptionReport report,
        CancellationToken cancellation)
    {
        var secrets = new List<Secret>();
        // An expired signing secret is never used again.
        var current = settings.OverlapAt(clock.GetUtcNow()) is null ? settings with { PreviousSecret = null } : settings;
        _ = current.SelectSecrets(secret =>
        {
            secrets.Add(secret);
            return secret;
        });
        var warnings = new HashSet<string>();
        foreach (var secret in secrets)
        {
            if (await keys.CheckAsync(secret, cancellation) is not { } problem)
            {
                report.Secrets++;
                continue;
            }

            // Deliveries skip an unreadable previous secret, and creating a cancelled subscription again replaces its settings.
            var isPrevious = ReferenceEquals(secret, current.PreviousSecret);
            var name = isPrevious ? "The previous signing secret" : "A secret";
            (isPrevious || isCancelled ? warnings : report.SecretDamage).Add($"{name} cannot be decrypted: {problem}.");
        }

        report.Warnings.AddRange(warnings);
        report.Damage.AddRange(report.SecretDamage);
    }
}
