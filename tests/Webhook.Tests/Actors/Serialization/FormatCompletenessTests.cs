using Webhook.Cluster.Actors.Serialization;
using Webhook.Cluster.Hosting;
using Webhook.Domain.Commands;
using Webhook.Domain.Events;
using Webhook.Messages;

namespace Webhook.Tests.Actors;

/// <summary>A message without a format works on its subscription's node, and fails only when it comes through another.</summary>
public sealed class FormatCompletenessTests
{
    private static readonly Type[] Types =
    [
        .. typeof(SubscriptionEvent).Assembly.GetTypes().Concat(typeof(Node).Assembly.GetTypes()).Where(type => !type.IsAbstract),
    ];

    private static readonly Type[] Records = Array.FindAll(Types, type => type.IsAssignableTo(typeof(SubscriptionEvent)));

    [Fact]
    public void Every_message_with_a_reply_has_a_wire_format()
    {
        var messages = Array.FindAll(Types, type => RepliesTo(type).Any());

        Assert.Contains(typeof(PauseSubscription), messages);
        Assert.All(messages, AssertHasWireFormat);
    }

    [Fact]
    public void Every_reply_has_a_wire_format()
    {
        // Receipts have the senders' serializer.
        var declared = Types.SelectMany(RepliesTo).Where(reply => reply != typeof(Receipt)).ToList();
        var replies = Array.FindAll(Types, type => type.IsAssignableTo(typeof(ISubscriptionReply)));

        Assert.Contains(typeof(SubscriptionView), declared);
        Assert.All(declared, reply => Assert.True(
            reply.IsAssignableTo(typeof(ISubscriptionReply)),
            $"{reply.Name} must implement {nameof(ISubscriptionReply)}, which selects its serializer."));
        Assert.All(replies, AssertHasWireFormat);
    }

    [Fact]
    public void Every_record_has_a_stored_format()
    {
        Assert.Contains(typeof(SubscriptionPaused), Records);
        Assert.All(Records, record => Assert.True(
            JournalRecords.Table.HasFormatFor(record), $"Add a format for {record.Name} to {nameof(JournalRecords)}."));
    }

    [Fact]
    public void A_new_journal_manifest_is_not_released_as_an_unchanged_format()
    {
        var releases = Repository.PathOf("tests", "Webhook.System.Tests", "Released");
        var latest = Directory.GetDirectories(releases).Max(folder => Version.Parse(Path.GetFileName(folder)))!;
        var released = File.ReadAllText(Path.Combine(releases, $"{latest}", "formats.sha256"));
        var added = JournalRecords.Table.Manifests
            .Where(manifest => !released.Contains($"journal/{manifest}", StringComparison.Ordinal))
            .ToList();
        var version = typeof(Node).Assembly.GetName().Version!.ToString(3);
        var claims = new Dictionary<string, bool>
        {
            ["Version has not been raised"] = Version.Parse(version) <= latest,
            ["the upgrade steps say that no stored format changes"] =
                SectionSays("docs/upgrading.md", "Steps for each version", "no stored format"),
            ["the rollback steps say that any feature can be used"] =
                SectionSays("docs/upgrading.md", "Roll back", "whichever features"),
            ["the changelog says that no stored format changes"] = SectionSays("CHANGELOG.md", version, "no stored format"),
        };

        Assert.All(claims, claim => Assert.False(
            claim.Value && added.Count > 0, $"{latest} cannot read {string.Join(", ", added)}, but {claim.Key}."));
    }

    private static IEnumerable<Type> RepliesTo(Type message) =>
        message.GetInterfaces()
            .Where(type => type.IsGenericType && type.GetGenericTypeDefinition() == typeof(ISubscriptionMessage<>))
            .Select(type => type.GenericTypeArguments[0]);

    private static void AssertHasWireFormat(Type type) =>
        Assert.True(ClusterRecords.Table.HasFormatFor(type), $"Add a format for {type.Name} to {nameof(SubscriptionMessages)}.");

    private static bool SectionSays(string page, string title, string words) =>
        Assert.Single(Repository.Read(page).Split("\n## "), section => section.StartsWith(title, StringComparison.Ordinal))
            .Contains(words, StringComparison.Ordinal);
}
