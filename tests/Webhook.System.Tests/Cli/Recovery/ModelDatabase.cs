using System.Collections.Immutable;
using System.Text;
using System.Text.Json.Nodes;
using Webhook.Cli.Recovery;
using Webhook.Cli.Transfer;
using Webhook.Domain;

namespace Webhook.Tests.Cli.Recovery;

internal sealed record ModelSubscription(
    string Url, string Token, string Filter, string Header, bool Paused = false, bool Cancelled = false,
    bool CustomerPaused = false)
{
    public static ModelSubscription From(JsonObject row, ModelSubscription? old) => new(
        $"{row["callback_url"]}", $"{row["encrypted_secrets"]!["authorization"]}", $"{row["filter"]}",
        $"{row["encrypted_secrets"]!["headers.X-Key"]}", (bool?)row["paused"] ?? old?.Paused ?? false,
        CustomerPaused: (bool?)row["customer_paused"] ?? old?.CustomerPaused ?? false);

    public JsonObject ToRow() => new()
    {
        ["id"] = "a",
        ["customer"] = "acme",
        ["callback_url"] = Url,
        ["filter"] = Filter,
        ["headers_set"] = new JsonArray("X-Key"),
        ["paused"] = Paused,
        ["customer_paused"] = CustomerPaused,
        ["cancelled"] = Cancelled,
        ["encrypted_secrets"] = new JsonObject { ["authorization"] = Token, ["headers.X-Key"] = Header },
    };
}

/// <summary>A database with at most one subscription, and its audit log, newest first. Times are seconds.</summary>
internal sealed record ModelDatabase(ModelSubscription? State, ImmutableList<AuditChange> Log, int? ChangedAt = null)
{
    public static readonly string[] Changes =
        ["create", "cancel", "pause", "resume", "customer pause", "customer resume", "callback_url", "authorization", "filter"];

    public static readonly ModelDatabase Empty = new ModelDatabase(null, []).Audit(-2_000, "test mail");

    public bool IsActive => State is { Cancelled: false };

    /// <summary>Does nothing if the subscription's state forbids the change.</summary>
    public ModelDatabase Change(string change, int at, string by = "operations")
    {
        var isRepeated = change == (State?.CustomerPaused == true ? "customer pause" : "customer resume");
        if (IsActive == (change == "create") || isRepeated)
        {
            return this;
        }

        var value = $"value-{at}";
        var state = change switch
        {
            "create" => new ModelSubscription(value, value, value, value),
            "cancel" => State! with { Cancelled = true, Paused = false, CustomerPaused = false },
            "customer pause" or "customer resume" => State! with { CustomerPaused = change == "customer pause" },
            "pause" or "resume" => State! with { Paused = change == "pause" },
            "callback_url" => State! with { Url = value },
            "authorization" => State! with { Token = value },
            "headers" => State! with { Header = value },
            _ => State! with { Filter = value },
        };
        var field = SettingsTable.Find(change)?.Name;
        var entry = new AuditChange(Time(at), by, field is null ? change : AuditNames.ChangeSettings, "a", field, null);
        return new ModelDatabase(state, Log.Insert(0, entry), entry.ChangesSettings ? at : ChangedAt);
    }

    public ModelDatabase Audit(int at, string change, string by = "operations", string? detail = null) =>
        this with { Log = Log.Insert(0, new AuditChange(Time(at), by, change, null, detail, null)) };

    public ImportFile Export(int? at)
    {
        var time = at is null ? "" : $"\"exported_at\":\"{Time(at.Value):O}\",\"node_time\":true,";
        return ImportFile.Parse(Encoding.UTF8.GetBytes($"{{{time}\"subscriptions\":[{State?.ToRow().ToJsonString()}]}}"));
    }

    /// <summary>Carries out the real rules' decision, as <see cref="Recoverer"/> does on a node.</summary>
    public (ModelDatabase After, RestoreDecision Decision) Recover(ImportFile? export, IReadOnlyList<AuditChange>? saved, int at)
    {
        const string By = AuditChange.RecoveryName;
        var restored = State is null ? null : new RestoredSubscription(State.ToRow(), Time(ChangedAt!.Value));
        var history = new ChangeHistory(saved ?? [], Log, export, Time(at));
        var exported = export?.Rows.SingleOrDefault()?.Fields;
        var decision = new RestoreRules("a", restored, exported, history, (_, _, text) => new(text)).Decide();
        var after = Audit(at, AuditNames.ExportSecrets, By);
        if (export is { ExportedAt: { } exportedAt, Rows.Count: > 0 })
        {
            after = after.Audit(at, AuditNames.Import, By, $"{exportedAt:O}");
        }

        if (decision.Row is { } row && (bool)row["cancelled"]!)
        {
            after = (State is null ? after.Change("create", at, By) : after).Change("cancel", at, By);
        }
        else if (decision.Row is not null)
        {
            var wasPaused = State?.Paused == true;
            var state = ModelSubscription.From(decision.Row, State);
            after = after.Change(state.CustomerPaused ? "customer pause" : "customer resume", at, By);
            after = after.Change(IsActive ? "authorization" : "create", at, By) with { State = state };
            after = state.Paused == wasPaused ? after : after.Change(state.Paused ? "pause" : "resume", at, By);
        }

        if (decision.CustomerPaused is { } isPaused)
        {
            after = after.Change(isPaused ? "customer pause" : "customer resume", at, By);
        }

        return (decision.Reasons.Count > 0 ? after.Change("pause", at, By) : after, decision);
    }

    private static DateTimeOffset Time(int seconds) => new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero).AddSeconds(seconds);
}
