using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Webhook.Cli.Transfer;
using Webhook.Domain;
using Webhook.Domain.Commands;
using Webhook.Messages;

namespace Webhook.Cli.Recovery;

/// <summary>Repeats the changes since a backup through a node's API. Every step is safe to repeat.</summary>
internal sealed class Recoverer(
    ApiConnection api, RequestThrottle throttle, RecoveryInput input, SecretReader readSecret,
    Dictionary<string, DateTimeOffset?> changeTimes, Action<DateTimeOffset> auditImport, RecoveryErasure erasure,
    OptOutRestorer restoreOptOut)
{
    private const int MaxEventsPerRequest = 1_000;

    private readonly RecoveryReport _report = new(input);
    private readonly Dictionary<string, RestoreDecision> _decisions = [];

    /// <exception cref="ApiException">The export is invalid, or a request failed.</exception>
    /// <exception cref="RecoveryException">A step did not finish.</exception>
    public async Task<RecoveryReport> RunAsync()
    {
        var history = await ReadHistoryAsync();
        if (history.NewerImport is { } newer)
        {
            throw new RecoveryException(
                $"--import: An earlier run imported a newer export, from {RecoveryReport.Format(newer)}. Use that file, or omit "
                    + "--import if that run finished. To use this file instead, restore the backup again.");
        }

        _report.History = history;
        var restored = await ReadSubscriptionsAsync();
        await FindResentDiscardsAsync();
        var rows = (input.Export?.Rows ?? []).ToLookup(row => $"{row.Fields["id"]}");
        var changed = history.Lost.Select(change => change.Subscription).OfType<string>();
        foreach (var id in restored.Keys.Union(rows.Select(row => row.Key)).Union(changed))
        {
            var row = rows[id].FirstOrDefault()?.Fields;
            var rules = new RestoreRules(id, restored.GetValueOrDefault(id), row, history, readSecret)
            {
                HasResentDiscards = _report.ResentDiscards.ContainsKey(id),
            };
            _decisions[id] = rules.Decide();
            _report.AddReasons(id, _decisions[id].Reasons);
        }

        _report.Outdated = [.. _decisions.Keys.Where(id => _decisions[id].IsRowOutdated)];
        // The events of a reactivated id are kept. It starts paused, so the operator decides what happens to them.
        var importer = new Importer(api, throttle, discard: false, Console.Error) { IsRecovery = true };
        _report.Plans = input.Export is null ? [] : await importer.PlanAsync(input.Export, id => _decisions[id].Row);
        foreach (var plan in _report.Plans)
        {
            _report.AddReasons(plan.Id, _decisions[plan.Id].FindReasons(plan));
        }

        // The import destroys the evidence for these two steps, so they come first in case this run is interrupted.
        await PauseAsync();
        foreach (var id in restored.Keys.Where(id => _decisions[id].RevokesLinks))
        {
            await RevokeLinksAsync(id);
        }

        if (input.Export is { ExportedAt: { } exportedAt, Rows.Count: > 0 })
        {
            auditImport(exportedAt);
        }

        await importer.ApplyAsync(_report.Plans, checkForChanges: false);
        await RepeatCustomerPausesAsync();
        await erasure.RunAsync(input.Learners ?? [], _report);
        foreach (var change in history.Lost.Where(change => change.Subscription is not null))
        {
            await RepeatAsync(change.Subscription!, change);
        }

        // The import may have replaced unreadable secrets.
        var current = restored.Values.Any(s => s.UnreadableSecrets.Any()) ? await ReadSubscriptionsAsync() : [];
        foreach (var subscription in current.Values.Where(s => s.UnreadableSecrets.Any()))
        {
            _report.AddReasons(subscription.Id, [PauseReason.MissingSecrets(subscription.UnreadableSecrets)]);
        }

        await PauseAsync();
        foreach (var id in _report.Unlinked.Except(_report.Missing).ToList())
        {
            if (await HasLeftAsync(id))
            {
                _report.Unlinked.Remove(id);
            }
        }

        return _report;
    }

    private async Task<ChangeHistory> ReadHistoryAsync()
    {
        var now = DateTimeOffset.UtcNow;
        var saved = input.AuditLog ?? [];
        var oldest = saved.Select(change => change.At).Append(input.Export?.ExportedAt ?? now).Append(now).Min();
        var start = $"{oldest - ChangeHistory.MaxRecoveryDuration:O}";
        var recent = await AuditCommands.ReadAllAsync(api, throttle, QueryString.Create("since", start));
        var older = await throttle.SendAsync(() => api.GetAsync($"/v1/audit{QueryString.Create("until", start)}&limit=1"));
        return new ChangeHistory(saved, [.. AuditChange.FromPage(recent), .. AuditChange.FromPage(older)], input.Export, now);
    }

    /// <summary>This export's audit entry also tells later runs when the recovery began.</summary>
    private async Task<Dictionary<string, RestoredSubscription>> ReadSubscriptionsAsync()
    {
        var export = new ExportReader(
            throttle, after => api.PostAsync($"/v1/export/secrets{QueryString.Create("after", after)}"));
        await export.ReadAsync();
        RequireAnswers(export.Unanswered, "read");
        return export.Subscriptions.Select(row => row.Deserialize<JsonObject>()!)
            .Select(row => new RestoredSubscription(row, changeTimes.GetValueOrDefault($"{row["id"]}")))
            .ToDictionary(subscription => subscription.Id);
    }

    /// <summary>Outboxes resend the discarded events that the backup lacks, and no stored id makes them duplicates.</summary>
    private async Task FindResentDiscardsAsync()
    {
        var discards = _report.History.Lost
            .Where(change => change is { Discarded: not null, Subscription: not (null or Ids.Operations) }).ToList();
        if (discards.Count == 0 || !await HasCheckpointAsync())
        {
            return;
        }

        foreach (var change in discards)
        {
            var id = change.Subscription!;
            var repeated = _report.History.FindDiscardedAgain(change);
            foreach (var (eventId, number) in DiscardedEvents.ParseIds(change.Discarded!).Events)
            {
                if (!repeated.Contains(eventId) && !await HasEventAsync(id, eventId, number))
                {
                    _report.ResentDiscards.TryAdd(id, new SortedSet<string>(StringComparer.Ordinal));
                    _report.ResentDiscards[id].Add(eventId);
                }
            }
        }
    }

    private async Task<bool> HasCheckpointAsync() =>
        (await throttle.SendAsync(() => api.GetAsync("/v1/outboxes"))).GetProperty("outboxes").GetArrayLength() > 0;

    /// <summary>A search by id would read the whole journal, but an earlier restore may have reused the number.</summary>
    private async Task<bool> HasEventAsync(string id, string eventId, long number)
    {
        var found = await TrySendAsync(() => api.GetAsync(ApiPath.ForEvent(id, EventReference.Create(eventId, number))));
        return found?.GetProperty("event_id").GetString() == eventId;
    }

    private async Task RepeatAsync(string id, AuditChange change)
    {
        if (change.Change == AuditNames.RevokeLinks)
        {
            await RevokeLinksAsync(id);
            _report.Revocations++;
        }

        // A customer who has returned since then may have been imported with new settings.
        if (change.Change == AuditNames.RemoveCustomer && change == _report.History.FindLost(id).FindLast(c => c.StartsOrEnds))
        {
            // The backup, and the export, may predate the cancellation too.
            await TrySendAsync(() => api.DeleteAsync(ApiPath.ForSubscription(id)));
            var removed = await TrySendAsync(() => api.PostAsync($"{ApiPath.ForSubscription(id)}/remove"));
            _report.Removals += removed is null ? 0 : 1;
        }

        if (change.Change == AuditNames.OptOut && !_report.History.IsOverridden(change))
        {
            await restoreOptOut(change);
            _report.OptOuts++;
        }

        if (change.Discarded is null)
        {
            return;
        }

        // An erasure's entry never has ids. The list of learners stands in for them.
        if (change.Change == AuditNames.EraseLearner && input.Learners is { Count: > 0 })
        {
            await CheckErasureAsync(id, change);
            return;
        }

        var (discarded, isComplete) = DiscardedEvents.ParseIds(change.Discarded);
        if (!isComplete)
        {
            _report.AddReasons(id, [PauseReason.OmittedIds(change.Change)]);
        }

        foreach (var events in discarded.Select(e => e.EventId).Chunk(MaxEventsPerRequest))
        {
            var dropped = await TrySendAsync(() => api.PostAsync($"{ApiPath.ForSubscription(id)}/drop", new { events }));
            _report.Dropped += dropped?.GetProperty("dropped").GetInt32() ?? 0;
            _report.Discarded.Add((id, events));
        }
    }

    private async Task RepeatCustomerPausesAsync()
    {
        foreach (var (id, decision) in _decisions)
        {
            if (decision.CustomerPaused is { } isPaused)
            {
                var path = $"{ApiPath.ForSubscription(id)}/customer-pause";
                await TrySendAsync(() => isPaused ? api.PostAsync(path) : api.DeleteAsync(path));
            }
        }
    }

    private async Task RevokeLinksAsync(string id)
    {
        var path = ApiPath.ForSubscription(id);
        if (await TrySendAsync(() => api.DeleteAsync($"{path}/links")) is null)
        {
            // The id was invited after the backup. Its invitation works again, but can be revoked only once the id is known.
            await throttle.SendAsync(() => api.PostAsync($"{path}/link", new { invite = true }));
            await throttle.SendAsync(() => api.DeleteAsync($"{path}/links"));
        }

        _report.Unlinked.Add(id);
    }

    /// <summary>Whether the customer is cancelled or removed, and so must not get a new link.</summary>
    private async Task<bool> HasLeftAsync(string id)
    {
        if (await TrySendAsync(() => api.GetAsync(ApiPath.ForSubscription(id))) is { } view)
        {
            return view.GetProperty("phase").GetString() == nameof(Phase.Cancelled);
        }

        // The id was only invited, unless the customer both signed up and left after the backup.
        return _report.History.FindLost(id).Exists(change => change.Change is AuditNames.Cancel or AuditNames.RemoveCustomer);
    }

    /// <summary>Finds the erasure's events that are still queued or parked, because the list lacks their learner.</summary>
    private async Task CheckErasureAsync(string id, AuditChange change)
    {
        var erased = DiscardedEvents.ParseNumbers(change.Discarded!);
        var held = await ListNumbersAsync(id, EventFilter.Undelivered).Concat(ListNumbersAsync(id, EventFilter.Parked))
            .Where(number => erased.Exists(range => range.First <= number && number <= range.Last))
            .Select(number => new DiscardedEvent(number, null)).ToListAsync();
        if (held.Count > 0)
        {
            _report.AddReasons(id, [new("It still holds events that were erased.")]);
            _report.NotErased.Add($"{id}: {DiscardedEvents.Describe(held)}, erased at {RecoveryReport.Format(change.At)}");
        }
    }

    private async IAsyncEnumerable<long> ListNumbersAsync(string id, string state)
    {
        var path = $"{ApiPath.ForSubscription(id)}/events?state={state}&limit={MaxEventsPerRequest}";
        var after = "";
        while (after is not null && await TrySendAsync(() => api.GetAsync($"{path}&after={after}")) is { } page)
        {
            foreach (var held in page.GetProperty("events").EnumerateArray())
            {
                yield return held.TryGetProperty("number", out var number) ? number.GetInt64() : 0;
            }

            after = page.GetProperty("next") is { ValueKind: JsonValueKind.Number } next ? $"{next}" : null;
        }
    }

    /// <summary>Pauses each subscription that has a reason, unless it is missing or cancelled.</summary>
    private async Task PauseAsync()
    {
        _report.Paused.Clear();
        _report.Missing.Clear();
        foreach (var id in _report.Reasons.Keys)
        {
            if (await TrySendAsync(() => api.PostAsync($"{ApiPath.ForSubscription(id)}/pause")) is not null)
            {
                _report.Paused.Add(id);
            }
            else if (_decisions[id].ShouldBeActive)
            {
                _report.Missing.Add(id);
            }
        }
    }

    /// <summary>Returns null if the subscription is missing or cancelled.</summary>
    private async Task<JsonElement?> TrySendAsync(Func<Task<JsonElement>> request)
    {
        try
        {
            return await throttle.SendAsync(request);
        }
        catch (ApiException e) when (e.Status is HttpStatusCode.NotFound or HttpStatusCode.Conflict)
        {
            return null;
        }
    }

    internal static void RequireAnswers(IReadOnlyList<string> unanswered, string action)
    {
        if (unanswered.Count > 0)
        {
            throw new RecoveryException($"Failed to {action} these subscriptions in time: {string.Join(", ", unanswered)}.");
        }
    }
}
