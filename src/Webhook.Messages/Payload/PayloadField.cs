using System.Text;
using System.Text.Json;

namespace Webhook.Messages;

/// <summary>A field of the payload: its rule, or the fields of the object that it is.</summary>
/// <param name="Name">Its name.</param>
/// <param name="IfAbsent">What happens where there is no value.</param>
/// <param name="Remedy">What to write, for people.</param>
/// <param name="Copy">Writes the field in canonical form.</param>
/// <param name="Scan">The length of a value that is canonical already, or 0; see <see cref="CanonicalPayloadScanner"/>.</param>
/// <param name="Fields">The fields of the object that it is.</param>
internal sealed record PayloadField(
    string Name, IfAbsent IfAbsent, string Remedy, PayloadField.Rule? Copy, PayloadField.Scanner? Scan,
    PayloadField[]? Fields = null)
{
    private const string DateRemedy = "write ISO 8601 with Z or an offset, such as 2015-04-28T14:36:24Z";

    private static readonly PayloadField[] OfUser =
    [
        new(
            "ext_uid", IfAbsent.LeaveOut, "write the customer's id as text, or leave it out", PayloadRules.Text,
            CanonicalPayloadScanner.Text),
        new("id", IfAbsent.Refuse, "write the learner's id as text", PayloadRules.Text, CanonicalPayloadScanner.Text),
        new(
            "name", IfAbsent.Refuse, "write the learner's name as text, or \"\" where it was erased", PayloadRules.TextOrEmpty,
            CanonicalPayloadScanner.TextOrEmpty),
        new(
            "email", IfAbsent.WriteEmpty, "write the address as text, or leave it out", PayloadRules.TextOrEmpty,
            CanonicalPayloadScanner.TextOrEmpty),
        new(
            "custom_fields", IfAbsent.LeaveOut, "write a JSON object such as {\"Department\":\"Sales\"}, or leave it out",
            PayloadRules.AnyObject, CanonicalPayloadScanner.AnyObject),
    ];

    private static readonly PayloadField[] OfLesson =
    [
        new("id", IfAbsent.Refuse, "write the lesson's id as text", PayloadRules.Text, CanonicalPayloadScanner.Text),
        new("title", IfAbsent.Refuse, "write the lesson's title as text", PayloadRules.Text, CanonicalPayloadScanner.Text),
        new(
            "retake_score", IfAbsent.LeaveOut, "write a whole number from 0 to 100, or leave it out", PayloadRules.WholePercent,
            CanonicalPayloadScanner.WholePercent),
    ];

    /// <summary>The payload's own, in canonical order.</summary>
    public static readonly PayloadField[] OfPayload =
    [
        new("user", IfAbsent.Refuse, "write an object with the learner's id and name", null, null, OfUser),
        new("lesson", IfAbsent.Refuse, "write an object with the lesson's id and title", null, null, OfLesson),
        new(
            "score", IfAbsent.LeaveOut, "write a number from 0 to 1, such as 0.975, or put a percentage in score_percent",
            PayloadRules.Fraction, CanonicalPayloadScanner.Fraction),
        new(
            "score_percent", IfAbsent.LeaveOut, "write a number from 0 to 100, such as 97.5, or leave it out",
            PayloadRules.Percent, CanonicalPayloadScanner.Percent),
        new("started_at", IfAbsent.LeaveOut, $"{DateRemedy}, or leave it out", PayloadRules.Date, CanonicalPayloadScanner.Date),
        new("completed_at", IfAbsent.Refuse, DateRemedy, PayloadRules.Date, CanonicalPayloadScanner.Date),
        new(
            "via_path_id", IfAbsent.LeaveOut, "write the learning path's id as text, or leave it out", PayloadRules.Text,
            CanonicalPayloadScanner.Text),
        new("assigned_at", IfAbsent.LeaveOut, $"{DateRemedy}, or leave it out", PayloadRules.Date, CanonicalPayloadScanner.Date),
        new(
            "report_card_url", IfAbsent.LeaveOut, "write it like https://example.com/report_cards/1, or leave it out",
            PayloadRules.WebAddress, CanonicalPayloadScanner.WebAddress),
    ];

    /// <summary>Writes name and value, or nothing where the value says that there is none.</summary>
    public delegate RuleResult Rule(JsonEncodedText name, ReadOnlyMemory<byte> value, Utf8JsonWriter writer);

    /// <summary>The length of a canonical value at the start of the bytes, or 0.</summary>
    public delegate int Scanner(ReadOnlySpan<byte> from);

    /// <summary>The name as it is written.</summary>
    public JsonEncodedText Encoded { get; } = JsonEncodedText.Encode(Name);

    /// <summary>What stands before the value.</summary>
    public byte[] Opening { get; } = Encoding.UTF8.GetBytes($"\"{Name}\":");

    /// <summary>Whether each canonical payload has it.</summary>
    public bool IsAlwaysSent => IfAbsent != IfAbsent.LeaveOut;
}

/// <summary>What happens where a field has no value.</summary>
internal enum IfAbsent
{
    /// <summary>It is not sent either.</summary>
    LeaveOut,

    /// <summary>It is sent as an empty text.</summary>
    WriteEmpty,

    /// <summary>The payload is invalid.</summary>
    Refuse,
}

/// <summary>What a rule made of a value.</summary>
/// <param name="IsAbsent">The value says that there is none; nothing was written.</param>
/// <param name="Problem">What is wrong with it; nothing was written.</param>
internal readonly record struct RuleResult(bool IsAbsent, string? Problem)
{
    public static readonly RuleResult Written;

    public static readonly RuleResult Absent = new(true, null);

    public static RuleResult Wrong(string problem) => new(false, problem);
}
