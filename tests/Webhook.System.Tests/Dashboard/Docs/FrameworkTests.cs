using System.Text.RegularExpressions;

namespace Webhook.Tests.Dashboard.Docs;

/// <summary>Checks the guide's instructions for reading the raw body, for the frameworks that the tests can install.</summary>
public sealed class FrameworkTests
{
    private const string Express = """
        import express from "express";
        import { Webhook } from "standardwebhooks";

        const webhook = new Webhook(process.env.WEBHOOK_SECRET);
        const app = express();
        app.post("/", ROUTE, (request, response) => {
          try {
            webhook.verify(BODY, request.headers);
            response.sendStatus(204);
          } catch {
            response.sendStatus(401);
          }
        });
        app.use(express.json());
        app.listen(8000, "localhost");
        """;

    private const string Flask = """
        import os
        from flask import Flask, request
        from standardwebhooks import Webhook, WebhookVerificationError

        app = Flask(__name__)


        @app.post("/")
        def receive():
            try:
                Webhook(os.environ["WEBHOOK_SECRET"]).verify(BODY, dict(request.headers))
                return "", 204
            except WebhookVerificationError:
                return "", 401
        """;

    [Fact]
    public Task Express_raw_body_passes_verification() =>
        AssertVerifiesSignaturesAsync(
            "receiver.mjs",
            Express.Replace("ROUTE", CodeFor("Express")[1], StringComparison.Ordinal)
                .Replace("BODY", CodeFor("Express")[0], StringComparison.Ordinal),
            "node receiver.mjs");

    [Fact]
    public Task Flask_raw_body_passes_verification() =>
        AssertVerifiesSignaturesAsync(
            "receiver.py",
            Flask.Replace("BODY", CodeFor("Flask")[0], StringComparison.Ordinal),
            "flask --app receiver run --port 8000");

    private static async Task AssertVerifiesSignaturesAsync(string file, string program, string command)
    {
        await ReferenceLibrary.InstallAsync();
        var secret = GuideText.Section("Node.js").Code[0].Split('\n').Single(line => line.StartsWith("export ", StringComparison.Ordinal));
        await using var receiver = await SampleReceiver.StartAsync(file, program, $"{secret}\n{command}");
        Assert.Contains(" 204 ", await receiver.SendSampleAsync(), StringComparison.Ordinal);
        Assert.Contains(" 401 ", await receiver.SendSampleAsync("whsec_ICEiIyQlJicoKSorLC0uLzAxMjM0NTY3ODk6Ozw9Pj8="), StringComparison.Ordinal);
    }

    /// <summary>The code spans in a framework's table row.</summary>
    private static IReadOnlyList<string> CodeFor(string framework)
    {
        var row = Regex.Match(GuideText.Section("Verify the signature").Text, $@"^\| {framework} \| (.*)$", RegexOptions.Multiline).Groups[1].Value;
        return [.. Regex.Matches(row, "`(.+?)`").Select(code => code.Groups[1].Value)];
    }
}
