using System.Net;
using System.Text.Json;
using Webhook.Cli.Transfer;
using Webhook.Domain;

namespace Webhook.Cli.Recovery;

/// <summary>Repeats the changes since a backup through a node's API. Every step is safe to repeat.</summary>
internal sealed class Recoverer(ApiConnection api, RequestThrottle throttle, RecoveryInput input)
{
    private const int MaxEventsPerRequest = 1_000;

    private readonly RecoveryReport _report = new(input);
    private readonly Dictionary<string, PauseRules> _rules = [];

    /// <exception cref="ApiException">The export is invalid, or a request failed.</exception>
    /// <exception cref="RecoveryException">A step did not finish.</exception>
    public async Task<RecoveryReport> RunAsync()
    {
        var lost = await FindLostChangesAsync();
        if (lost.IsExportOlderThanBackup)
        {
            throw new RecoveryException("The export is older than the backup, and would undo changes. Omit --import.");
        }

        _report.Lost = lost;
        var restored = await ReadSubscriptionsAsync();
        var rows = (input.Export?.Rows ?? []).ToLookup(row => $"{row.Fields["id"]}");
        foreach (var id in restored.Keys.Union(rows.Select(row => row.Key)).Union(lost.SubscriptionIds))
        {
            Judge(id, restored.GetValueOrDefault(id), rows[id].FirstOrDefault(), lost);
        }

        // The events of a reactivated id are kept. It starts paused, so the operator decides what happens to them.
        var importer = new Importer(api, throttle, discard: false, Console.Error);
        _report.Plans = input.Export is null ? [] : await importer.PlanAsync(input.Export);
        foreach (var plan in _report.Plans)
        {
            _report.AddReasons(plan.Id, _rules[plan.Id].FindReasons(plan));
        }

        // The import destroys the evidence for these two steps, so they come first in case this run is interrupted.
        await PauseAsync();
        foreach (var id in restored.Keys.Where(id => _rules[id].FindNewOwner() is not null))
        {
            await RevokeLinksAsync(id);
        }

        await importer.ApplyAsync(_report.Plans);
        foreach (var change in lost.All.Where(change => change.Subscription is not null))
        {
            await RepeatAsync(change.Subscription!, change);
        }

        foreach (var learner in input.Learners ?? [])
        {
            await EraseAsync(learner);
        }

        await PauseAsync();
        return _report;
    }

    private async Task<LostChanges> FindLostChangesAsync()
    {
        if (input.AuditLog is not { Count: > 0 } saved)
        {
            return new LostChanges([], [], input.Export);
        }

        var since = QueryString.Create("since", $"{saved.Min(change => change.At):O}");
        var restored = AuditChange.FromPage(await AuditCommands.ReadAllAsync(api, throttle, since));
        return new LostChanges(saved, restored, input.Export);
    }

    private async Task<Dictionary<string, RestoredSubscription>> ReadSubscriptionsAsync()
    {
        var subscriptions = new List<RestoredSubscription>();
        for (string? after = ""; after is not null;)
        {
            var page = await throttle.SendAsync(() => api.GetAsync($"/v1/export{QueryString.Create("after", after)}"));
            RequireAnswers(page, "read");
            subscriptions.AddRange(page.GetProperty("subscriptions").Deserialize<RestoredSubscription[]>(ImportCommand.Json)!);
            after = page.GetProperty("next").GetString();
        }

        return subscriptions.ToDictionary(subscription => subscription.Id);
    }

    /// <summary>Notes why the subscription must be paused, and changes its row so that the import agrees.</summary>
    private void Judge(string id, RestoredSubscription? restored, ImportRow? row, LostChanges lost)
    {
        var rules = new PauseRules(id, restored, row?.Fields.DeepClone(), lost);
        _rules[id] = rules;
        var reasons = rules.FindReasons(hasExport: input.Export is not null);
        _report.AddReasons(id, reasons);
        if (row is null || reasons.Count == 0)
        {
            return;
        }

        if (restored is not null && rules.IsCancelledInExport && rules.FindNewOwner() is not null)
        {
            // With the later URL, a reactivation would deliver the former owner's events without asking.
            row.Fields.Clear();
            row.Fields["id"] = id;
            row.Fields["cancelled"] = true;
        }

        row.Fields["paused"] = true;
    }

    private async Task RepeatAsync(string id, AuditChange change)
    {
        if (change.Change == AuditChange.RevokeLinks)
        {
            await RevokeLinksAsync(id);
            _report.Revocations++;
        }

        // An erasure's entry never has ids. The list of learners stands in for them.
        if (change.Discarded is null || (change.Change == AuditChange.EraseLearner && input.Learners is { Count: > 0 }))
        {
            return;
        }

        var (eventIds, isComplete) = DiscardedEvents.ParseIds(change.Discarded);
        if (!isComplete)
        {
            _report.AddReasons(id, [$"The audit entry \"{change.Change}\" omits event ids, so discard those events again."]);
        }

        foreach (var events in eventIds.Chunk(MaxEventsPerRequest))
        {
            var dropped = await TrySendAsync(() => api.PostAsync($"{ApiPath.ForSubscription(id)}/drop", new { events }));
            _report.Dropped += dropped?.GetProperty("dropped").GetInt32() ?? 0;
            _report.Discarded.Add((id, events));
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
    }

    private async Task EraseAsync(LearnerKey learner)
    {
        string? after = null;
        do
        {
            var page = await throttle.SendAsync(() => api.PostAsync("/v1/erasures", new { learner.Email, learner.Id, after }));
            RequireAnswers(page, "erase a learner in");
            _report.Erased += page.GetProperty("events").GetArrayLength();
            after = page.GetProperty("next").GetString();
        }
        while (after is not null);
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
            else if (_rules[id].ShouldBeActive)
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

    private static void RequireAnswers(JsonElement page, string action)
    {
        if (page.GetProperty("unanswered").EnumerateArray().ToList() is { Count: > 0 } ids)
        {
            throw new RecoveryException($"Failed to {action} these subscriptions in time: {string.Join(", ", ids)}.");
        }
    }
}
