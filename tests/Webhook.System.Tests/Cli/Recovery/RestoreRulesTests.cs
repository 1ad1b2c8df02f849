using Webhook.Cli.Recovery;
using Webhook.Cli.Transfer;
using Webhook.Domain;

namespace Webhook.Tests.Cli.Recovery;

/// <summary>Checks each promise for every order of two changes, the backup and the export, with and without each file.</summary>
public sealed class RestoreRulesTests
{
    private const int FirstRun = 500;
    private const int Correction = 600;
    private const int SecondRun = 700;

    private static readonly ModelDatabase Active = ModelDatabase.Empty.Change("create", -1_000);

    private static readonly ModelDatabase[] Starts =
    [
        ModelDatabase.Empty, Active, Active.Change("pause", -900), Active.Change("customer pause", -900),
        Active.Change("cancel", -900),
    ];

    private static readonly List<Incident> FarApart = [.. ListIncidents(step: 60, skew: 0)];

    [Theory]
    [InlineData(60, 0)]
    [InlineData(1, 0)]
    [InlineData(1, 2)]
    [InlineData(1, -2)]
    public void After_each_run_a_subscription_has_its_newest_known_settings_or_is_paused_and_listed(int step, int skew) =>
        Assert.All(ListIncidents(step, skew).Where(incident => skew == 0 || incident.Log is null), incident =>
        {
            var first = incident.Backup.Recover(incident.Export, incident.Log, FirstRun);
            var second = first.After.Recover(incident.Export, incident.Log, SecondRun);

            Assert.Equal(first.After.State, second.After.State);
            foreach (var (after, decision) in new[] { first, second })
            {
                var isListed = decision.Reasons.Count > 0 && (after.IsActive ? after.State!.Paused : decision.ShouldBeActive);
                Assert.True(isListed || AreSame(incident.Newest, after), $"{after.State}");
            }
        });

    [Fact]
    [Trait("Category", "Gate")]
    public void An_outdated_filter_is_a_step_before_the_start() => Assert.All(FarApart, incident =>
    {
        var (after, decision) = incident.Backup.Recover(incident.Export, incident.Log, FirstRun);
        var isOutdated = after.IsActive && incident.Newest.IsActive && after.State!.Filter != incident.Newest.State!.Filter;
        Assert.True(!isOutdated || decision.Reasons.Any(reason => reason.DoubtsFilter));
    });

    [Fact]
    [Trait("Category", "Gate")]
    public void A_database_that_lost_nothing_is_neither_changed_nor_paused() =>
        Assert.All(FarApart.Where(incident => incident.Steps[^1] == "backup"), incident =>
            Assert.True(AreSame(incident.Backup, incident.Backup.Recover(incident.Export, incident.Log, FirstRun).After)));

    [Fact]
    [Trait("Category", "Gate")]
    public void Fresh_files_pause_only_an_id_that_was_created_again() =>
        Assert.All(FarApart.Where(incident => incident is { Steps: [.., "export"], Export: { }, Log: { } }), incident =>
        {
            var (after, decision) = incident.Backup.Recover(incident.Export, incident.Log, FirstRun);
            Assert.True(AreSame(incident.Newest, after) || (decision.RevokesLinks && incident.Steps.Contains("create")));
        });

    [Theory]
    [InlineData("cancel")]
    [InlineData("cancel create")]
    [InlineData("callback_url")]
    [InlineData("authorization")]
    [InlineData("headers")]
    [InlineData("pause")]
    public void A_repeated_run_keeps_the_operators_correction(string changes) => Assert.All(FarApart, incident =>
    {
        var recovered = incident.Backup.Recover(incident.Export, incident.Log, FirstRun).After;
        var corrected = changes.Split(' ').Aggregate(recovered, (database, change) => database.Change(change, Correction));
        Assert.Equal(corrected.State, corrected.Recover(incident.Export, incident.Log, SecondRun).After.State);
    });

    [Theory]
    [InlineData("customer pause")]
    [InlineData("customer resume")]
    public void A_repeated_run_keeps_a_corrected_customers_pause(string change) => Assert.All(FarApart, incident =>
    {
        var corrected = incident.Backup.Recover(incident.Export, incident.Log, FirstRun).After.Change(change, Correction);
        var repeated = corrected.Recover(incident.Export, incident.Log, SecondRun).After;
        Assert.Equal(corrected.State?.CustomerPaused, repeated.State?.CustomerPaused);
    });

    [Fact]
    [Trait("Category", "Gate")]
    public void A_customers_pause_or_resume_after_the_export_is_repeated_without_the_operators_pause() => Assert.All(
        FarApart.Where(incident => incident is { Log: { }, Steps: ["backup", "export", ..] or ["export", "backup", ..] }
            && incident.Steps[2..].All(step => step.StartsWith("customer", StringComparison.Ordinal))),
        incident => Assert.Equal(
            incident.Newest.State, incident.Backup.Recover(incident.Export, incident.Log, FirstRun).After.State));

    [Theory]
    [InlineData("callback_url", "filter")]
    [InlineData("cancel", "filter")]
    [InlineData("authorization", "headers")]
    [InlineData("headers", "authorization")]
    [InlineData("headers", "headers")]
    [Trait("Category", "Gate")]
    public void A_correction_before_the_first_import_does_not_hide_an_exported_change(string change, string correction)
    {
        var corrected = Active.Recover(null, null, FirstRun).After.Change(correction, Correction);
        Assert.True(corrected.Recover(Active.Change(change, 0).Export(60), null, SecondRun).After.State!.Paused);
    }

    [Theory]
    [InlineData("filter")]
    [InlineData("authorization")]
    [Trait("Category", "Gate")]
    public void A_correction_before_the_first_import_does_not_hide_a_new_owner(string correction) =>
        Assert.All(FarApart.Where(incident => incident is { Export: { }, Backup.IsActive: true }), incident =>
        {
            var corrected = incident.Backup.Recover(null, null, FirstRun).After.Change(correction, Correction);
            var hasNewOwner = incident.Backup.Recover(incident.Export, incident.Log, FirstRun).Decision.RevokesLinks;
            var reasons = corrected.Recover(incident.Export, incident.Log, SecondRun).Decision.Reasons;
            Assert.True(!hasNewOwner || reasons.Any(reason => reason.DoubtsOwner));
        });

    [Fact]
    [Trait("Category", "Gate")]
    public void A_repeated_run_says_that_an_exported_pause_may_be_deliberate()
    {
        var export = Active.Change("pause", 0).Export(60);
        var (_, decision) = Active.Recover(export, null, FirstRun).After.Recover(export, null, SecondRun);
        Assert.Contains("deliberate", Assert.Single(decision.Reasons).Text, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Gate")]
    public void An_undated_export_counts_as_current_but_undoes_no_correction()
    {
        var latest = Active.Change("filter", 0);
        var recovered = Active.Recover(latest.Export(at: null), null, FirstRun).After;
        Assert.Equal(latest.State, recovered.State);
        Assert.False(recovered.Change("cancel", Correction).Recover(latest.Export(at: null), null, SecondRun).After.IsActive);
    }

    [Theory]
    [InlineData("cancel", null)]
    [InlineData("callback_url", null)]
    [InlineData("cancel", 2)]
    [InlineData("filter", 2)]
    [Trait("Category", "Gate")]
    public void An_export_that_visibly_lacks_an_audited_change_pauses_the_subscription(string change, int? exportedAt)
    {
        var export = Active.Export(exportedAt);
        export.Rows[0].Fields["encrypted_secrets"] = null;
        var restored = new RestoredSubscription(Active.State!.ToRow());
        var history = new ChangeHistory(Active.Change(change, 0).Log, Active.Log, export, default);

        var decision = new RestoreRules("a", restored, export.Rows[0].Fields, history, (_, _, _) => null).Decide();

        Assert.Contains(decision.Reasons, reason => reason.Text.Contains("may be missing", StringComparison.Ordinal));
    }

    [Fact]
    [Trait("Category", "Gate")]
    public void A_later_change_whose_audit_entry_is_missing_or_has_expired_is_kept_and_paused()
    {
        var changed = Active.Change("authorization", 60);
        ModelDatabase[] databases =
            [changed with { Log = Active.Log }, new ModelDatabase(changed.State, [], -1).Audit(99, "test")];
        Assert.All(databases, database =>
            Assert.Equal(changed.State! with { Paused = true }, database.Recover(Active.Export(0), null, FirstRun).After.State));
    }

    private static bool AreSame(ModelDatabase one, ModelDatabase other) =>
        one.IsActive ? one.State == other.State : !other.IsActive;

    private static IEnumerable<Incident> ListIncidents(int step, int skew) =>
        from start in Starts
        from first in ModelDatabase.Changes
        from second in ModelDatabase.Changes
        let changed = start.Change(first, 0)
        where changed != start && changed.Change(second, 1) != changed
        from backup in Enumerable.Range(0, 3)
        from export in Enumerable.Range(0, 4)
        from incident in Play(start, Insert(Insert([first, second], backup, "backup"), export, "export"), step, skew)
        select incident;

    private static string[] Insert(string[] steps, int index, string step) => [.. steps[..index], step, .. steps[index..]];

    /// <summary>Returns an incident for each choice of files. The export's clock is ahead by <paramref name="skew"/>.</summary>
    private static Incident[] Play(ModelDatabase start, string[] steps, int step, int skew)
    {
        var states = new List<ModelDatabase>();
        foreach (var (i, name) in steps.Index())
        {
            var database = states.LastOrDefault(start);
            states.Add(name switch
            {
                "backup" => database,
                "export" => database.Audit((i * step) + skew, AuditNames.ExportSecrets),
                _ => database.Change(name, i * step),
            });
        }

        var backup = Array.IndexOf(steps, "backup");
        var export = Array.IndexOf(steps, "export");
        var file = states[export].Export((export * step) + skew);
        return
        [
            new(steps, states[backup], null, null, states[backup]),
            new(steps, states[backup], file, null, states[Math.Max(backup, export)]),
            new(steps, states[backup], null, states[^1].Log, states[^1]),
            new(steps, states[backup], file, states[^1].Log, states[^1]),
        ];
    }

    private sealed record Incident(
        string[] Steps, ModelDatabase Backup, ImportFile? Export, IReadOnlyList<AuditChange>? Log, ModelDatabase Newest)
    {
        public override string ToString() =>
            $"{string.Join(", ", Steps)}; export: {Export is not null}; log: {Log is not null}; backup: {Backup.State}";
    }
}
