using System.CommandLine;

namespace Webhook.Cli;

/// <summary>Names the learner for <c>find</c> and <c>erase</c>, so that the same text selects the same events.</summary>
internal sealed class LearnerOptions
{
    public const string WithMentionsName = "--with-mentions";

    private readonly Argument<string?> _learner = new("learner")
    {
        Description = "The learner's email address. Text without an @ is taken as the learner's id",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<string?> _email = new("--email") { Description = "The learner's email address" };
    private readonly Option<string?> _id = new("--id") { Description = "The learner's id (user.id in events), even with an @" };

    private readonly Option<bool> _withMentions = new(WithMentionsName)
    {
        Description = "Also erase the events that have the email address in their data, even if their user is another learner",
    };

    /// <summary>Also adds the option that only erasures have.</summary>
    public void AddToErasure(Command command)
    {
        AddTo(command);
        command.Options.Insert(2, _withMentions);
        command.Validators.Add(result =>
        {
            var hasEmail = !string.IsNullOrWhiteSpace(result.GetValue(_email))
                || result.GetValue(_learner)?.Contains('@') == true;
            if (result.GetValue(_withMentions) && !hasEmail)
            {
                result.AddError($"{WithMentionsName} needs an email address, because ids are not searched for in data.");
            }
        });
    }

    public bool HasMentions(ParseResult parsed) => parsed.GetValue(_withMentions);

    /// <summary>The sentence that a confirmation needs for <see cref="WithMentionsName"/>, with a leading space.</summary>
    public string WarnOfMentions(ParseResult parsed) =>
        HasMentions(parsed) ? " It also deletes other learners' events that have the address in their data." : "";

    public void AddTo(Command command)
    {
        command.Arguments.Add(_learner);
        command.Options.Insert(0, _email);
        command.Options.Insert(1, _id);
        command.Validators.Add(result =>
        {
            string?[] given = [result.GetValue(_learner), result.GetValue(_email), result.GetValue(_id)];
            if (given[0] is ['-', ..])
            {
                // The parser takes a misspelt option for the argument.
                result.AddError("Unknown option. For an id that starts with a hyphen, use --id.");
            }
            else if (given.Count(text => !string.IsNullOrWhiteSpace(text)) != 1)
            {
                result.AddError("Specify the learner once: as an argument, with --email or with --id.");
            }
        });
    }

    public (string? Email, string? Id) Read(ParseResult parsed) => (parsed.GetValue(_learner) ?? "") switch
    {
        var text when string.IsNullOrWhiteSpace(text) => (parsed.GetValue(_email), parsed.GetValue(_id)),
        var text when text.Contains('@') => (text, null),
        var text => (null, text),
    };
}
