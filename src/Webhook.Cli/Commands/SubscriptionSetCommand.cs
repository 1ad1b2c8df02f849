using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using Webhook.Domain;

namespace Webhook.Cli;

/// <summary><c>subscription set ID</c>: creates a subscription or updates its settings.</summary>
internal static class SubscriptionSetCommand
{
    public static Command Create()
    {
        var id = ApiPath.SubscriptionArgument();
        var callback = new Option<string?>("--callback-url") { Description = "Absolute HTTPS URL" };
        var authorization = new Option<string?>("--authorization")
        {
            Description =
                "Authorization header value; \"\" removes it, - reads it from standard input to keep it out of process lists",
        };
        var maxInFlight = new Option<int?>("--max-in-flight")
        {
            Description = "Concurrency: 1 delivers in order; 2 to 32 preserves order only per learner",
        };
        var secret = new Option<string?>("--secret")
        {
            Description = "Signing secret whsec_…; \"\" removes it, - reads it from standard input",
        };
        var headers = new Option<string[]>("--header")
        {
            Description =
                "Custom header name; the value is read from standard input, one line per header. \"X-Api-Key:\" removes the "
                + "header; \"X-Api-Key: value\" sets it, but exposes the value in process lists",
        };
        var texts = SettingsTable.Texts.ToDictionary(setting => setting.Name, CreateOption);
        var expressions = new Option<string?>("--expressions")
        {
            Description =
                "Filters and transformations of other types, as JSON: {\"TYPE\": {\"filter\": …, \"transformation\": …}}; "
                + "\"\" removes all, - reads them from standard input",
        };
        var withoutLessons = new Option<bool>("--without-lessons")
        {
            Description = "Confirm that --event-types is meant to stop lessons",
        };
        var tokenUrl = new Option<string?>("--oauth-token-url")
        {
            Description =
                "OAuth 2.0 token URL (client credentials); POSTs then carry a token instead of a fixed Authorization value; \"\" "
                + "turns OAuth off",
        };
        var clientId = new Option<string?>("--oauth-client-id") { Description = "OAuth client id" };
        var clientSecret = new Option<string?>("--oauth-client-secret")
        {
            Description = "OAuth client secret; - reads it from standard input",
        };
        var scope = new Option<string?>("--oauth-scope") { Description = "OAuth scope; \"\" removes it" };
        var audience = new Option<string?>("--oauth-audience")
        {
            Description = "OAuth audience: the API's identifier, which Auth0 requires; \"\" removes it",
        };
        var discard = new Option<bool?>("--discard")
        {
            Description =
                "When reactivating a cancelled subscription: true (or no value) deletes its events. A different URL requires "
                + "false, which confirms that the same customer is returning",
        };
        var keepCredentials = new Option<bool>("--keep-credentials")
        {
            Description = "Send the stored credentials to a new host, instead of entering them again or removing them",
        };
        var isNew = new Option<bool>("--new")
        {
            Description = "Add a customer: fail without changes if the id exists, even as a cancelled subscription",
        };
        var pause = new Option<bool>("--pause")
        {
            Description = "Pause in the same step, so that nothing is delivered until you resume",
        };
        var certificates = new CertificateArguments();
        var command = new Command("set", "Create, update or reactivate a subscription; omitted settings are kept") { id };
        Option[] options =
        [
            callback, authorization, maxInFlight, secret, headers, .. texts.Values, expressions, withoutLessons, tokenUrl,
            clientId, clientSecret, scope, audience, discard, keepCredentials, isNew, pause, .. certificates.Options,
            Confirmation.Yes,
        ];
        Array.ForEach(options, command.Add);

        command.SetAction(parsed =>
        {
            // Checked here because a command validator's error would hide errors in the id and the options.
            var settings = command.Options.Except([discard, keepCredentials, withoutLessons, isNew, pause, Confirmation.Yes]);
            if (!settings.Any(option => parsed.GetResult(option) is { Implicit: false }))
            {
                Console.Error.WriteLine($"Nothing to set; specify at least one setting. {CommandLine.UrlHint}");
                return Task.FromResult(1);
            }

            if (!StdinSecret.TryRead(parsed, authorization, out var header)
                || !StdinSecret.TryRead(parsed, secret, out var signing)
                || !StdinSecret.TryRead(parsed, clientSecret, out var client)
                || !TryReadExpressions(parsed, expressions, out var entries)
                || !certificates.TryRead(parsed, out var pem)
                || !StdinSecret.TryReadHeaders(parsed, headers, out var customHeaders))
            {
                return Task.FromResult(1);
            }

            var oauth = new
            {
                token_url = parsed.GetValue(tokenUrl),
                client_id = parsed.GetValue(clientId),
                client_secret = client,
                scope = parsed.GetValue(scope),
                audience = parsed.GetValue(audience),
            };
            var fields = new Dictionary<string, object?>
            {
                ["callback_url"] = parsed.GetValue(callback),
                ["authorization"] = header,
                ["max_in_flight"] = parsed.GetValue(maxInFlight),
                ["secret"] = signing,
                ["headers"] = customHeaders.Count == 0 ? null : customHeaders,
                ["client_certificate"] = pem.Certificate,
                ["client_key"] = pem.Key,
                ["trusted_ca"] = pem.TrustedCa,
                ["expressions"] = entries,
                ["without_lessons"] = parsed.GetValue(withoutLessons) ? true : null,
                ["pause"] = parsed.GetValue(pause) ? true : null,
                ["keep_credentials"] = parsed.GetValue(keepCredentials) ? true : null,
                ["oauth"] = oauth switch
                {
                    { token_url: null, client_id: null, client_secret: null, scope: null, audience: null } => null,
                    { token_url: "" } => "",
                    _ => oauth,
                },
            };
            foreach (var (name, option) in texts)
            {
                if (!StdinSecret.TryReadAll(parsed, option, out var text))
                {
                    return Task.FromResult(1);
                }

                fields[name] = text;
            }

            // A null would remove the setting.
            var body = fields.Where(field => field.Value is not null).ToDictionary();
            var query = parsed.GetValue(discard) is { } discards ? $"?discard={(discards ? "true" : "false")}" : "";
            return ApiConnection.RunAsync(
                parsed,
                async api =>
                {
                    var url = parsed.GetValue(callback);
                    if (!parsed.GetValue(isNew) && (url ?? oauth.token_url) is not null && Confirmation.IsNeeded(parsed))
                    {
                        await ConfirmUrlsAsync(parsed, api, parsed.GetRequiredValue(id), url, oauth.token_url);
                    }

                    return await api.PutAsync(
                        $"{ApiPath.ForSubscription(parsed.GetRequiredValue(id))}{query}", body,
                        parsed.GetValue(isNew) ? [("If-None-Match", "*")] : []);
                },
                SubscriptionOutput.Print);
        });
        return command;
    }

    private static bool TryReadExpressions(ParseResult parsed, Option<string?> option, out object? entries)
    {
        entries = null;
        if (!StdinSecret.TryReadAll(parsed, option, out var text))
        {
            return false;
        }

        try
        {
            entries = string.IsNullOrWhiteSpace(text) ? text : JsonElement.Parse(InvisibleCharacters.Trim(text));
            return true;
        }
        catch (JsonException e)
        {
            Console.Error.WriteLine(
                $"{option.Name}: Invalid JSON in line {e.LineNumber + 1}, at byte {e.BytePositionInLine + 1}. If your shell "
                + $"removes quotes, put the JSON into a file, and pass it on standard input with {option.Name} -.");
            return false;
        }
    }

    private static async Task ConfirmUrlsAsync(ParseResult parsed, ApiConnection api, string id, string? url, string? tokenUrl)
    {
        JsonObject? current;
        try
        {
            current = JsonObject.Create(await api.GetAsync(ApiPath.ForSubscription(id)));
        }
        catch (ApiException e) when (e.Problem is { Kind: ApiProblem.SubscriptionNotFound })
        {
            return;
        }

        if (UrlChanges.Describe(current, url, tokenUrl) is { } change)
        {
            Confirmation.Ask(parsed, $"{id} already exists. This changes {change}.");
        }
    }

    private static Option<string?> CreateOption(TextSettingField setting) => new($"--{setting.Name.Replace('_', '-')}")
    {
        Description = setting.IsRemovable ? $"{setting.Help}; \"\" removes it, - reads it from standard input" : setting.Help,
    };
}
