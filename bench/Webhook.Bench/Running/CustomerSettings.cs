using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Webhook.Bench.Processes;
using Webhook.Domain;

namespace Webhook.Bench.Running;

internal enum CustomerKind
{
    /// <summary>A bearer token of 40 characters, and a signing secret.</summary>
    Typical,

    NoSecrets,

    /// <summary>A JWT of 1,200 characters, and a signing secret.</summary>
    Jwt,

    /// <summary>Client credentials that obtain such a JWT, and a signing secret.</summary>
    OAuth,

    /// <summary>A typical customer with three custom headers.</summary>
    Headers,

    /// <summary>A typical customer with a transformation, and a filter that passes every event.</summary>
    Expressions,

    /// <summary>A typical customer with a list of two event types, who is sent lessons.</summary>
    Listed,

    /// <summary>The same customer, who is sent events of the other type.</summary>
    Typed,

    /// <summary>Like <see cref="Typed"/>, with a filter and a transformation for each of the two types.</summary>
    TypedExpressions,
}

/// <summary>The settings of each kind of customer.</summary>
internal static class CustomerSettings
{
    private const int TokenLength = 40;
    private const int JwtLength = 1_200;
    private const int SigningKeyBytes = 32;
    private const string Filter = "score_percent >= `80` && contains(['1000', '1001'], lesson.id)";
    private const string Transformation =
        "{id: event_id(), learner: user.name, course: lesson.title, score: score_percent || `0`}";

    private static readonly EventTypeList Types = [SampleEvent.Type, "lesson.completed"];

    /// <summary>These do as much work as the lessons' expressions.</summary>
    private static readonly TypeExpressions ForCourses = new(
        "data.score_percent >= `80` && contains(['1000', '1001'], data.course.id)",
        "{type: type, learner: user.name, course: data.course.title, score: data.score_percent || `0`}");

    /// <summary>Returns unencrypted settings. They are the same on each call, so a repeated PUT rotates no secret.</summary>
    public static SubscriptionSettings Create(CustomerKind kind, long number, string url, string tokenUrl)
    {
        var id = EventIds.Subscription(number);
        var token = new Secret($"Bearer {DeriveText($"{id} token", TokenLength)}");
        var signingSecret = new Secret($"whsec_{Convert.ToBase64String(DeriveBytes($"{id} signing", SigningKeyBytes))}");
        var typical = new SubscriptionSettings(url, token, MaxInFlight: 1, signingSecret, null, null);
        return kind switch
        {
            CustomerKind.NoSecrets => typical with { Authorization = null, SigningSecret = null },
            CustomerKind.Jwt => typical with { Authorization = new Secret($"Bearer {CreateJwt(id)}") },
            CustomerKind.OAuth => typical with
            {
                Authorization = null,
                OAuth = new OAuthClient(tokenUrl, id, new Secret(DeriveText($"{id} client", TokenLength)), Scope: null),
            },
            CustomerKind.Headers => typical with
            {
                Headers = HeaderCollection.None
                    .With("X-Api-Key", new Secret(DeriveText($"{id} key", TokenLength)))
                    .With("X-Tenant-Id", new Secret(new Guid(DeriveBytes($"{id} tenant", 16)).ToString()))
                    .With("X-Environment", new Secret("production")),
            },
            CustomerKind.Expressions => typical with { Filter = Filter, Transformation = Transformation },
            CustomerKind.Listed or CustomerKind.Typed => typical with { EventTypes = Types },
            CustomerKind.TypedExpressions => typical with
            {
                EventTypes = Types,
                Filter = Filter,
                Transformation = Transformation,
                Expressions = new Dictionary<string, TypeExpressions> { [SampleEvent.Type] = ForCourses },
            },
            _ => typical,
        };
    }

    /// <summary>The body includes its nulls, so that the PUT removes the settings of another kind.</summary>
    public static JsonNode ToPutBody(SubscriptionSettings settings, bool withExpressions)
    {
        var body = JsonSerializer.SerializeToNode(ToFields(settings))!.AsObject();
        // compat: 0.22. That release refuses the field, and is the baseline for lessons.
        if (!withExpressions)
        {
            body.Remove("expressions");
        }

        return body;
    }

    private static object ToFields(SubscriptionSettings settings) => new
    {
        callback_url = settings.CallbackUrl,
        max_in_flight = settings.MaxInFlight,
        authorization = settings.Authorization?.Value,
        secret = settings.SigningSecret?.Value,
        headers = settings.Headers?.ToDictionary(header => header.Key, header => header.Value?.Value),
        event_types = settings.EventTypes,
        filter = settings.Filter,
        transformation = settings.Transformation,
        expressions = settings.Expressions?.ToDictionary(
            entry => entry.Key, entry => new { filter = entry.Value.Filter, transformation = entry.Value.Transformation }),
        oauth = settings.OAuth is { } client
            ? new { token_url = client.TokenUrl, client_id = client.ClientId, client_secret = client.ClientSecret.Value }
            : null,
    };

    /// <summary>The token has the shape of a JWT, but no valid signature.</summary>
    public static string CreateJwt(string subject)
    {
        var header = Base64Url.EncodeToString("""{"alg":"RS256","typ":"JWT"}"""u8);
        var claims = $$"""{"sub":"{{subject}}","grants":"{{DeriveText($"{subject} grants", 576)}}"}""";
        var signed = $"{header}.{Base64Url.EncodeToString(Encoding.UTF8.GetBytes(claims))}.";
        return signed + DeriveText($"{subject} signature", JwtLength - signed.Length);
    }

    private static string DeriveText(string seed, int length) => Base64Url.EncodeToString(DeriveBytes(seed, length))[..length];

    private static byte[] DeriveBytes(string seed, int count) =>
        HKDF.DeriveKey(HashAlgorithmName.SHA256, Encoding.UTF8.GetBytes(seed), count);
}
