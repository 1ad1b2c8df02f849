using System.Text;
using System.Text.Json;
using Webhook.Domain;
using Webhook.Messages;

namespace Webhook.Tests.Messages;

public sealed class LearnerFilterTests
{
    [Theory]
    [InlineData("ann@example.com", "ann@example.com", true)]
    [InlineData(" ANN@Example.com\u200B\n", "ann@example.com", true)]
    [InlineData("Ann Lee <ann@example.com>", "\u00A0Ann@example.com\t", true)]
    [InlineData("mailto:ann@example.com", "ann@example.com", true)]
    [InlineData("ann@example.com;", "ann@example.com", true)]
    [InlineData("ÄNN@example.com", "änn@example.com", true)]
    [InlineData("‘O’Brien@example.com’", "o'brien@example.com", true)]
    [InlineData("o'brien@example.com", "o’brien@example.com", true)]
    [InlineData("MAILTO:ann%2Blms%40example.com?subject=Hi&cc=bob@example.com", "ann+lms@example.com", true)]
    [InlineData("ann+lms@example.com <mailto:ann%2blms@example.com>", "ann+lms@example.com", true)]
    [InlineData("ann%2Blms@example.com", "ann+lms@example.com", true)]
    [InlineData("A\u0308NN@example.com", "änn@example.com", true)]
    [InlineData("nguyễn@example.com", "nguye\u0302\u0303n@example.com", true)]
    [InlineData("сергеи\u0306@example.com", "СЕРГЕЙ@example.com", true)]
    [InlineData("a\u0308nn@example.com", "ann@example.com", false)]
    [InlineData("o’brien@example.com", "obrien@example.com", false)]
    [InlineData("mailto:ann%2Blms@example.com", "ann@example.com", false)]
    [InlineData("ann@example.com", "änn@example.com", false)]
    [InlineData("ann@example.com", "joann@example.com", false)]
    [InlineData("ann@example.com", "", false)]
    public void Pasted_address_matches_what_the_clusters_search_finds(string pasted, string stored, bool isMatch)
    {
        var payload = PayloadOf(new User("1", "ann@example.com", stored));
        var search = new LearnerKey(Assert.Single(LearnerKey.FindAddresses(pasted)), null);
        Assert.Equal((isMatch, isMatch), (search.IsIn(payload), new LearnerFilter(pasted, null).Matches(payload)));
        Assert.Equal(isMatch, search.ListSpellings().Select(LearnerHash.From).Any(LearnerHash.FromPayload(payload).Matches));
        Assert.Equal(isMatch, search.IsMentioned($"Unknown user {stored}."));
    }

    [Theory]
    [InlineData("""{"learner":{"emails":["ANN+lms@example.com"]}}""", true)]
    [InlineData("""{"note":"Line one\nann\u002Blms\u0040example.com, \uD83D\uDE00"}""", true)]
    [InlineData("""{"scores":{"ann+lms@example.com":5}}""", true)]
    [InlineData("""{"note":"joann+lms@example.com or ann+lms@example.com.au"}""", false)]
    [InlineData("""{"learner":{"id":"1","name":"Ann"}}""", false)]
    public void Nodes_and_outboxes_agree_on_what_is_a_mention_and_erase_it_only_with_the_option(string data, bool isMention)
    {
        const string Email = "ann+lms@example.com";
        var other = new User("2", Email, "") { CustomFields = new CustomFields().Add("data", Email) };
        var payload = TypedEvent.Create("a", "1", "review.due", DateTimeOffset.UtcNow, other, JsonElement.Parse(data)).Payload;
        var foreign = Encoding.UTF8.GetBytes($$"""{"Data": {{data}}, "type": "cut off""");

        foreach (var withMentions in new[] { false, true })
        {
            var filter = new LearnerFilter(Email, null) { WithMentions = withMentions };
            var key = new LearnerKey(Email, null) { WithMentions = withMentions };
            Assert.All(
                [key.IsIn(payload), filter.Matches(payload), filter.Matches(foreign)],
                isErased => Assert.Equal(isMention && withMentions, isErased));
        }
    }

    [Theory]
    [InlineData(" a7\n", "a7 ", true)]
    [InlineData("A7", "a7", false)]
    [InlineData("lesson-1", "a7", false)]
    public void Id_matches_what_the_clusters_search_finds(string id, string stored, bool isMatch)
    {
        var payload = PayloadOf(new User(stored, "Ann", ""));
        Assert.Equal((isMatch, isMatch), (new LearnerKey(null, id).IsIn(payload), new LearnerFilter("", id).Matches(payload)));
    }

    [Theory]
    [InlineData(null, null)]
    [InlineData(" ", "\u200B")]
    [InlineData("Ann Lee", "1")]
    [InlineData("ann@example.com, bob@example.com", null)]
    public void Text_that_does_not_name_one_learner_is_rejected(string? email, string? id) =>
        Assert.Throws<ArgumentException>(nameof(email), () => new LearnerFilter(email, id));

    [Theory]
    [InlineData("7", true)]
    [InlineData("8", false)]
    public void Learner_is_found_in_JSON_that_was_encoded_twice(string id, bool isMatch) =>
        Assert.Equal(isMatch, new LearnerFilter(null, id).Matches(JsonSerializer.SerializeToUtf8Bytes("""{"user":{"id":7}}""")));

    private static byte[] PayloadOf(User user) =>
        LessonPayload.Render(new LessonCompleted("customer-1", "event-1", user, new Lesson("lesson-1", "A lesson"), DateTimeOffset.UnixEpoch));
}
