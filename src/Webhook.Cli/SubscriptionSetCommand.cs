using System.CommandLine;

namespace Webhook.Cli;

/// <summary><c>subscription set ID</c>: creates a subscription or updates its settings.</summary>
internal static class SubscriptionSetCommand
{
    public static Command Create()
    {
        var id = ApiPath.SubscriptionArgument();
        var callback = new Option<string?>("--callback-url") { Description = "Absolute https URL" };
        var authorization = new Option<string?>("--authorization")
        {
            Description =
                "Value of the Authorization header; \"\" removes it, - reads it from standard input, so that no process list "
                    + "shows it",
        };
        var maxInFlight = new Option<int?>("--max-in-flight")
        {
            Description = "1 keeps the order; with 2 to 32, only the events of each learner keep it",
        };
        var secret = new Option<string?>("--secret")
        {
            Description = "Signing secret whsec_…; \"\" removes it, - reads it from standard input",
        };
        var headers = new Option<string[]>("--header")
        {
            Description =
                "A further header; its value is read from standard input, a line for each. \"X-Api-Key:\" removes it, "
                    + "\"X-Api-Key: value\" sets it where process lists may show it",
        };
        var transformation = new Option<string?>("--transformation")
        {
            Description = "JMESPath expression that makes the body of each POST; \"\" removes it, - reads it from standard input",
        };
        var contact = new Option<string?>("--contact-email")
        {
            Description = "E-mail address that is told when data stops and flows again; \"\" removes it",
        };
        var tokenUrl = new Option<string?>("--oauth-token-url")
        {
            Description =
                "URL of a token server: each POST carries a token from there (OAuth 2 client credentials), instead of a fixed "
                    + "Authorization value; \"\" ends that",
        };
        var clientId = new Option<string?>("--oauth-client-id") { Description = "Id of the client that the token is for" };
        var clientSecret = new Option<string?>("--oauth-client-secret")
        {
            Description = "Secret of that client; - reads it from standard input",
        };
        var scope = new Option<string?>("--oauth-scope") { Description = "What the token is for; \"\" removes it" };
        var discard = new Option<bool?>("--discard")
        {
            Description =
                "For a cancelled subscription that still holds events and gets another URL: true (or nothing) loses them, false "
                    + "has them sent there",
        };
        var isNew = new Option<bool>("--new")
        {
            Description = "Only create: where the subscription is in use, change nothing and fail",
        };
        var command = new Command("set", "Create a subscription or change its settings; what is not given stays")
        {
            id,
            callback,
            authorization,
            maxInFlight,
            secret,
            headers,
            transformation,
            contact,
            tokenUrl,
            clientId,
            clientSecret,
            scope,
            discard,
            isNew,
        };
        command.SetAction(parsed =>
        {
            // Checked here because a command validator's error would hide errors in the id and the options.
            if (!command.Options.Except([discard, isNew]).Any(option => parsed.GetResult(option) is { Implicit: false }))
            {
                Console.Error.WriteLine($"Nothing to set; specify at least one setting. {CommandLine.UrlHint}");
                return Task.FromResult(1);
            }

            if (!StdinSecret.TryRead(parsed, authorization, out var header)
                || !StdinSecret.TryRead(parsed, secret, out var signing)
                || !StdinSecret.TryRead(parsed, clientSecret, out var client)
                || !StdinSecret.TryReadHeaders(parsed, headers, out var customHeaders)
                || !StdinSecret.TryReadAll(parsed, transformation, out var expression))
            {
                return Task.FromResult(1);
            }

            var oauth = new
            {
                token_url = parsed.GetValue(tokenUrl),
                client_id = parsed.GetValue(clientId),
                client_secret = client,
                scope = parsed.GetValue(scope),
            };
            var body = new
            {
                callback_url = parsed.GetValue(callback),
                authorization = header,
                max_in_flight = parsed.GetValue(maxInFlight),
                secret = signing,
                headers = customHeaders.Count == 0 ? null : customHeaders,
                transformation = expression,
                contact_email = parsed.GetValue(contact),
                oauth = oauth is { token_url: null, client_id: null, client_secret: null, scope: null } ? null
                    : oauth.token_url?.Length == 0 ? ""
                    : (object)oauth,
            };
            var query = parsed.GetValue(discard) is { } discards ? $"?discard={(discards ? "true" : "false")}" : "";
            return ApiConnection.RunAsync(
                parsed,
                api =>
                    api.PutAsync(
                        $"{ApiPath.ForSubscription(parsed.GetRequiredValue(id))}{query}", body,
                        parsed.GetValue(isNew) ? [("If-None-Match", "*")] : []),
                ConsoleOutput.Subscription);
        });
        return command;
    }
}
