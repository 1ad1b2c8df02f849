using System.CommandLine;

namespace Webhook.Cli;

/// <summary>The examples on help pages. A test checks that every command has an example, and that every example parses.</summary>
internal static class HelpExamples
{
    private const int MaxPerGroup = 3;

    /// <summary>Each example is shown on its command's page. A group's page shows its first commands, in this order.</summary>
    public static readonly IReadOnlyList<string> All =
    [
        "webhook demo",
        "webhook demo --cluster --keep-running",
        "webhook subscription set acme --new --callback-url https://example.com/hook",
        "webhook subscription set acme --authorization -",
        "webhook subscription set acme --oauth-token-url https://login.example.com/oauth/token --oauth-client-id results "
            + "--oauth-client-secret - --oauth-audience https://api.example.com",
        "webhook subscription set acme --event-types lesson.completed,course.completed",
        "webhook subscription set acme.hr --customer acme --name \"HR system\"",
        "webhook subscription list --phase Suspended",
        "webhook subscription list --customer acme",
        "webhook subscription list --type course.completed",
        "webhook subscription show acme",
        "webhook subscription attempts acme --follow",
        "webhook subscription attempts acme --failed",
        "webhook subscription rejections acme",
        "webhook subscription resolve acme --event event-17",
        "webhook subscription resolve --all-subscriptions --until 2h",
        "webhook subscription cancel acme",
        "webhook subscription remove acme",
        "webhook subscription pause acme",
        "webhook subscription resume acme",
        "webhook subscription customer-pause acme.hr",
        "webhook subscription customer-resume acme.hr",
        "webhook subscription replay acme --all",
        "webhook subscription replay acme --event event-1",
        "webhook subscription replay acme --since 2h --dry-run",
        "webhook subscription replays acme",
        "webhook subscription replays acme --continue 5f3a9c1e",
        "webhook subscription test acme",
        "webhook subscription test acme --type course.completed",
        "webhook subscription check acme",
        "webhook subscription secret acme",
        "webhook subscription preview acme --transformation \"{learner: user.email, score: score_percent}\"",
        "webhook subscription preview acme --type course.completed --transformation \"{type: type, learner: user.email}\"",
        "webhook subscription link acme --valid-for 3d",
        "webhook subscription link globex --invite",
        "webhook subscription unlink acme",
        "webhook subscription contact acme",
        "webhook subscription verify-contact acme webhooks@example.com",
        "webhook subscription import customers.csv --dry-run",
        "webhook subscription import crm-report.csv --ignore-unknown-columns",
        "webhook subscription export --output json",
        "webhook subscription export --output json --with-secrets",
        "webhook event list acme --search ann@example.com --since 2d",
        "webhook event list acme --search course.completed",
        "webhook event show acme event-1",
        "webhook event send acme lesson.json --id event-1",
        "webhook event send acme course.completed.json --id event-2",
        "webhook event import acme history.jsonl --dry-run",
        "webhook event import acme history.jsonl",
        "webhook event compare acme",
        "webhook event drop acme event-1 event-2",
        "webhook event drop acme --all",
        "webhook event statement acme --since 2026-11-01 --until 2026-12-01",
        "webhook event types",
        "webhook event types check new-event-types",
        "webhook learner find ann@example.com --since 7d",
        "webhook learner find ann@example.com --subscription acme",
        "webhook learner find ann@example.com --customer acme",
        "webhook learner erase --email ann@example.com --dry-run",
        "webhook audit list --subscription acme --since 2026-12-25",
        "webhook audit list --all --output json",
        "webhook outbox list",
        "webhook outbox retire lessons-80da8fed0658c14e",
        "webhook outbox relay --database sqlite:lessons.db --listen http://127.0.0.1:8090",
        "webhook outbox resend --since 2026-03-01T01:50:00Z",
        "webhook outbox resend --since 2h --subscription acme",
        "webhook outbox retry --subscription acme",
        "webhook outbox erase ann@example.com",
        "webhook cluster show",
        "webhook cluster leave -a 10.1.0.7:4053",
        "webhook cluster status --url https://node-2.example.com",
        "webhook cluster leader",
        "webhook cluster losses",
        "webhook cluster down -a 10.1.0.7:4053",
        "webhook cluster down-unreachable",
        "webhook cluster-sharding regions",
        "webhook cluster-sharding region-stats -r subscription",
        "webhook database migrate --Webhook:Persistence:ConnectionString=\"Data Source=data/webhook.db\"",
        "webhook database verify --Webhook:Persistence:ConnectionString=\"Data Source=backup/webhook.db\"",
        "webhook database recover --import subscriptions.json --audit audit.json --erase learners.txt",
        "webhook database recover --keep-running",
        "webhook database copy --from data/webhook.db",
        "webhook database repair",
        "webhook database remove customer-1",
        "webhook database add-key --Webhook:Secrets:CertificatePath=new/secrets.pfx",
        "webhook database encrypt-keys --Webhook:Secrets:CertificatePath=secrets.pfx",
        "webhook health",
        "webhook health --live --url http://node-1:8080",
        "webhook mail test you@example.com",
        "webhook certificates create certificates --name node sender",
        "webhook sample endpoint --fail-every 5",
        "webhook sample endpoint --show-requests",
        "webhook sample sender --contact-point 127.0.0.1:4053 --count 10",
        "webhook help subscription set",
        "webhook version",
    ];

    public static List<string> For(Command command)
    {
        var path = $"{UsageErrors.PathOf(command)} ";
        var examples = All.Where(example => $"{example} ".StartsWith(path, StringComparison.Ordinal));
        return command.Subcommands.Count == 0
            ? [.. examples]
            : [.. examples.DistinctBy(example => $"{example} "[path.Length..].Split(' ')[0]).Take(MaxPerGroup)];
    }
}
