using System.Text;
using Webhook.Cli.Recovery;
using Webhook.Cli.Transfer;

namespace Webhook.Fuzz.Surfaces;

/// <summary>A file for the CLI, read as subscriptions in CSV or JSON, and as a list of learners to erase.</summary>
internal sealed class ImportSurface : Surface
{
    /// <summary>Larger files are allowed, but may take longer than the limit for one input.</summary>
    private const int MaxBytes = 64 * 1024;

    public override void Try(byte[] input)
    {
        if (input.Length > MaxBytes)
        {
            return;
        }

        Plan(ImportFile.Parse(input));
        Plan(ImportFile.Parse(input, ignoreUnknown: true));
        try
        {
            var learners = LearnerList.Parse(Encoding.UTF8.GetString(input));
            Promise(learners.TrueForAll(learner => learner.Line > 0), "Each learner has a line number.");
        }
        catch (RecoveryException e)
        {
            Promise(!e.Message.Any(char.IsControl), "An error is one line.");
        }
    }

    private static void Plan(ImportFile file)
    {
        Promise(file.Errors.All(error => error.Line > 0 && error.Text.Length > 0), "Each error has a line number and a text.");
        foreach (var row in file.Rows.Where(row => !ImportPlan.Check(row).Any()))
        {
            var plan = new ImportPlan(row, current: null, isSameCustomer: false, undecryptable: []);
            Promise(plan.Settings.ToJsonString().Length > 0, "A row's settings can be sent to a node.");
        }
    }
}
