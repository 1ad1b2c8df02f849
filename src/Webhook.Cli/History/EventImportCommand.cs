using System.CommandLine;
using System.Text.Json;
using Webhook.Cli.Transfer;
using Webhook.Messages;
using static Webhook.Cli.EventArguments;

namespace Webhook.Cli.History;

/// <summary><c>event import SUBSCRIPTION FILE</c>: loads a customer's past results.</summary>
internal static class EventImportCommand
{
    private static readonly Argument<string> EventsFile = new("file")
    {
        Description = "JSON Lines file, with event_id and payload on each line",
    };

    private static readonly Option<bool> DryRun = new("--dry-run") { Description = "Validate the file, and send nothing" };

    private static readonly Option<long?> FromLine = new Option<long?>("--from-line")
    {
        Description = "Continue an import at this line",
    }.Require(line => line >= 1, "is below 1", "use the line number that the stopped import printed");

    private static readonly Option<string?> RejectedFile = new Option<string?>("--rejected")
    {
        Description = "File to append rejected lines to (default: a new file next to the imported file)",
    }.Require(path => !string.IsNullOrEmpty(path), "is empty", "use a file name");

    public static Command Create()
    {
        var command = new Command("import", "Load past results from a file, at the endpoint's pace")
        {
            Subscription,
            EventsFile,
            DryRun,
            FromLine,
            RejectedFile,
        };
        command.SetAction((parsed, interrupted) => ApiConnection.RunAsync(
            parsed,
            async api => JsonSerializer.SerializeToElement(await RunAsync(parsed, api, interrupted), ImportCommand.Json),
            json => Print(json.Deserialize<Report>(ImportCommand.Json)!),
            json => json.Deserialize<Report>(ImportCommand.Json) is { Rejected: 0, Error: null }));
        return command;
    }

    private static async Task<Report> RunAsync(ParseResult parsed, ApiConnection api, CancellationToken interrupted)
    {
        var (subscription, path) = (parsed.GetRequiredValue(Subscription), parsed.GetRequiredValue(EventsFile));
        if (Ids.CheckSubscriptionId(subscription) is { } invalid)
        {
            throw new ApiException($"subscription: {invalid}");
        }

        using var file = Open(path, subscription, parsed.GetValue(FromLine) ?? 1);
        var progress = new ImportProgress(file);
        if (parsed.GetValue(DryRun))
        {
            var failure = await TryAsync(() => Task.Run(() => Validate(file, progress, interrupted)), parsed, interrupted);
            return CreateReport(parsed, progress, progress.DescribeDryRun(), failure);
        }

        using var rejected = new RejectedLines(parsed.GetValue(RejectedFile) ?? RejectedLines.ChoosePath(path));
        var importer = new HistoryImporter(api, subscription, file, rejected, progress);
        var error = await TryAsync(() => importer.RunAsync(interrupted), parsed, interrupted);
        var report = CreateReport(parsed, progress, progress.Describe(), error) with
        {
            RejectedFile = progress.Rejected > 0 ? rejected.Path : null,
            Refused = importer.Share?.Refused,
            Queue = error is null ? DescribeQueue(importer.Share) : null,
        };
        // If nothing was imported from a file in the wrong format, there is nothing to continue.
        if (error is null || (file.IsMalformed && progress.IsEmpty && parsed.GetValue(FromLine) is null or 1))
        {
            return report;
        }

        var command = CommandFrom(importer.NextLine, parsed, report.RejectedFile ?? parsed.GetValue(RejectedFile));
        return report with { NextLine = importer.NextLine, ContinueCommand = command };
    }

    private static string? DescribeQueue(QueueShare? share)
    {
        List<string> sentences = [];
        if (share is { Refused: > 0 })
        {
            sentences.Add(share.DescribeRefused());
        }

        if (share is { Due: > 0 })
        {
            sentences.Add($"{ConsoleOutput.Events(share.Due, "is", "are")} still due, and may yet be refused.");
        }

        return sentences.Count == 0 ? null : string.Join(' ', sentences);
    }

    private static HistoryFile Open(string path, string subscription, long firstLine)
    {
        try
        {
            return new HistoryFile(path, subscription, firstLine);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new ApiException($"Cannot read {path}: {e.Message}");
        }
    }

    private static void Validate(HistoryFile file, ImportProgress progress, CancellationToken interrupted)
    {
        while (file.Read() is { } line)
        {
            interrupted.ThrowIfCancellationRequested();
            if (line.Error is null)
            {
                progress.Accepted++;
            }
            else
            {
                progress.Rejected++;
                Console.Error.WriteLine(TerminalText.Escape($"Line {line.Number}: {line.Error}"));
            }

            progress.PrintIfDue(file.NextLine, progress.DescribeDryRun);
        }
    }

    /// <summary>Returns why the work stopped early; null if it reached the end of the file.</summary>
    private static async Task<string?> TryAsync(Func<Task> work, ParseResult parsed, CancellationToken interrupted)
    {
        try
        {
            await work();
            return null;
        }
        catch (OperationCanceledException) when (interrupted.IsCancellationRequested)
        {
            return "The command was interrupted.";
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
        {
            return ApiConnection.DescribeUnreachable(parsed, e);
        }
        catch (Exception e) when (e is ApiException or IOException or InvalidDataException or JsonException)
        {
            return e.Message;
        }
    }

    private static Report CreateReport(ParseResult parsed, ImportProgress progress, string summary, string? error)
    {
        if (error is null && progress.IsEmpty)
        {
            var range = parsed.GetValue(FromLine) is { } line ? $" from line {line} on" : "";
            throw new ApiException($"{parsed.GetRequiredValue(EventsFile)} has no events{range}.");
        }

        return new Report(parsed.GetValue(DryRun), progress.Accepted, progress.Duplicates, progress.Rejected, summary, error);
    }

    private static string CommandFrom(long line, ParseResult parsed, string? rejectedFile)
    {
        var file = Quote(parsed.GetRequiredValue(EventsFile));
        var command = $"webhook event import {parsed.GetRequiredValue(Subscription)} {file} --from-line {line}";
        if (rejectedFile is not null)
        {
            command += $" --rejected {Quote(rejectedFile)}";
        }

        if (parsed.GetResult(CommandLine.Url) is { Implicit: false })
        {
            // The URL may contain a password.
            var url = parsed.GetRequiredValue(CommandLine.Url)
                .GetComponents(UriComponents.SchemeAndServer | UriComponents.Path, UriFormat.UriEscaped);
            command += $" --url {Quote(url)}";
        }

        return command;
    }

    private static string Quote(string argument)
    {
        if (argument.All(c => char.IsLetterOrDigit(c) || c is '-' or '_' or '.' or '/' or ':'))
        {
            return argument;
        }

        return OperatingSystem.IsWindows() ? $"\"{argument}\"" : $"'{argument.Replace("'", "'\\''", StringComparison.Ordinal)}'";
    }

    private static void Print(Report report)
    {
        var outcome = (report.DryRun, report.Error) switch
        {
            (true, null) => "Dry run",
            (false, null) => "Import finished",
            _ => "Stopped",
        };
        Console.WriteLine($"{outcome}: {report.Summary}.");
        if (report.Queue is { } queue)
        {
            Console.WriteLine(queue);
        }

        if (report.RejectedFile is { } file)
        {
            Console.WriteLine(TerminalText.Escape($"The rejected lines are in {file}. Correct them, and import that file."));
        }

        if (report.Error is { } error)
        {
            Console.Error.WriteLine(TerminalText.Escape(error));
        }

        if (report.ContinueCommand is { } command)
        {
            Console.WriteLine("To continue, run:");
            Console.WriteLine($"  {TerminalText.Escape(command)}");
        }
    }

    /// <summary>The result, as <c>--output json</c> prints it. A dry run counts its valid lines as accepted.</summary>
    private sealed record Report(bool DryRun, long Accepted, long Duplicates, long Rejected, string Summary, string? Error)
    {
        public string? RejectedFile { get; init; }

        /// <summary>The subscription's deferred and parked events, which can include live events. Null if unknown.</summary>
        public int? Refused { get; init; }

        /// <summary>Describes what a finished import leaves in the queue; null if that is nothing.</summary>
        public string? Queue { get; init; }

        public long? NextLine { get; init; }

        public string? ContinueCommand { get; init; }
    }
}
