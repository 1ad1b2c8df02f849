using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Webhook.Cluster.Dashboard.Layout;
using Webhook.Cluster.Subscriptions;
using Webhook.Delivery.Transformations;

namespace Webhook.Cluster.Dashboard.Subscription;

/// <summary>What the body of one event reveals about its learner.</summary>
/// <param name="HasLearner">Whether the event has a <c>user</c>.</param>
/// <param name="HasName">Whether the body has the learner's name, or a part of it.</param>
/// <param name="HasEmail">Whether the body has anyone's email address, or a part of the learner's.</param>
internal sealed partial record PersonalData(bool HasLearner, bool HasName, bool HasEmail)
{
    /// <summary>With an id, <c>is_test()</c> is false, as for a real event.</summary>
    public const string EventId = "example-1";

    [GeneratedRegex(@"\w@[\w-]+\.\w")]
    private static partial Regex EmailAddress { get; }

    /// <summary>
    /// Transforms the payload, and copies with another name and address. That also finds a name in upper case, and an address
    /// that the example lacks. Returns null if the transformation fails.
    /// </summary>
    public static PersonalData? Find(long budget, string? transformation, ReadOnlyMemory<byte> payload)
    {
        var root = JsonNode.Parse(payload.Span)!;
        if (ReadBody() is not { } body)
        {
            return null;
        }

        if (root["user"] is not JsonObject user)
        {
            return new PersonalData(HasLearner: false, HasName: false, EmailAddress.IsMatch(body));
        }

        var name = $"{user["name"]}";
        // Custom fields often have the first and the last name.
        var hasName = (name.Length > 0 && body.Contains(name, StringComparison.Ordinal))
            || name.Split([' ', ','], StringSplitOptions.RemoveEmptyEntries).Any(IsValueInBody)
            || DependsOn("name", "Xx Xx");
        return new PersonalData(HasLearner: true, hasName, EmailAddress.IsMatch(body) || DependsOn("email", "xx@example.com"));

        bool IsValueInBody(string word) =>
            char.IsLetter(word[0]) && body.Contains($"\"{word}\"", StringComparison.OrdinalIgnoreCase);

        bool DependsOn(string field, string standIn)
        {
            var original = user[field];
            var text = $"{original}";
            user[field] = text.Length == 0 ? standIn : Vary(text);
            var varied = ReadBody();
            user[field] = original;
            return varied != body;
        }

        string? ReadBody()
        {
            var bytes = Encoding.UTF8.GetBytes(root.ToJsonString());
            var result = transformation is null
                ? new TransformedPayload(bytes, null, null)
                : PayloadTransformer.TransformWithin(budget, transformation, bytes, EventId);
            return result.Error is null ? DisplayText.Format(TransformationPreview.ParseJson(result.Body)) : null;
        }
    }

    /// <summary>What either body reveals.</summary>
    public PersonalData Union(PersonalData other) =>
        new(HasLearner || other.HasLearner, HasName || other.HasName, HasEmail || other.HasEmail);

    /// <param name="subject">Names the events, as in "the example".</param>
    public string Describe(string subject) => $"For {subject}, the body has " + this switch
    {
        { HasLearner: false, HasEmail: false } => "no learner and no email address.",
        { HasLearner: false } => "no learner, but an email address.",
        { HasName: true, HasEmail: true } => "the learner's name and an email address.",
        { HasName: true } => "the learner's name, but no email address.",
        { HasEmail: true } => "an email address, but not the learner's name.",
        _ => "neither the learner's name nor an email address.",
    };

    /// <summary>Keeps the length and an address's domain, which identify nobody.</summary>
    private static string Vary(string text)
    {
        var end = text.Contains('@', StringComparison.Ordinal) ? text.LastIndexOf('@') : text.Length;
        return string.Concat(text[..end].Select(c => c is 'x' or 'X' ? 'y' : 'x')) + text[end..];
    }
}
