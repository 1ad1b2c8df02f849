using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Webhook.Cluster.Api.Description;
using Webhook.Cluster.Api.Events;
using Webhook.Cluster.Api.Requests;
using Webhook.Cluster.Api.Subscriptions;
using Webhook.Cluster.Problems;
using Webhook.Cluster.Security;
using Webhook.Domain;

namespace Webhook.Cluster.Api;

/// <summary>The HTTP API: services and routes.</summary>
public static class ApiSetup
{
    /// <summary>Adds what the API needs beside the actors.</summary>
    public static IServiceCollection AddWebhookApi(this IServiceCollection services)
    {
        services.AddProblemDetails(problems => problems.CustomizeProblemDetails = ProblemType.Complete);
        services.AddExceptionHandler<DatabaseFaultHandler>();
        // For RequestFaults: without an exception the answer does not name the value that could not be read.
        services.Configure<RouteHandlerOptions>(routes => routes.ThrowOnBadRequest = true);
        services.AddOpenApi("v1", ApiDescription.Describe);
        services.ConfigureHttpJsonOptions(json =>
        {
            json.SerializerOptions.PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower;
            // Else every number is described as "integer or text".
            json.SerializerOptions.NumberHandling = JsonNumberHandling.Strict;
            json.SerializerOptions.Converters.Add(new JsonStringEnumConverter());
            json.SerializerOptions.Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping;
            // The last one is for all types that no other knows.
            var resolvers = json.SerializerOptions.TypeInfoResolverChain;
            resolvers[resolvers.Count - 1] = resolvers[resolvers.Count - 1].WithAddedModifier(AddOperatorHints);
        });
        return services;
    }

    /// <summary>Maps every call.</summary>
    public static void MapWebhookApi(this WebApplication app)
    {
        app.MapOpenApi("/openapi/v1.json");
        var all = app.MapGroup("/v1").AddEndpointFilter<AuditLog>();
        EventEndpoints.MapSending(all.MapGroup("/subscriptions"));
        var calls = all.MapGroup("").RequireAuthorization(Policies.Calling);
        var subscriptions = calls.MapGroup("/subscriptions");
        SubscriptionEndpoints.Map(subscriptions);
        SubscriptionActionEndpoints.Map(subscriptions);
        ReplayEndpoint.Map(subscriptions);
        SettingsEndpoints.Map(subscriptions);
        LinkEndpoint.Map(subscriptions);
        ContactEndpoints.Map(subscriptions);
        EventEndpoints.Map(subscriptions);
        StatementEndpoint.Map(subscriptions);
        ErasureEndpoint.Map(calls.MapGroup("/erasures"));
        AuditEndpoint.Map(calls.MapGroup("/audit"));
        MailEndpoints.Map(calls.MapGroup("/mail"));
        ClusterEndpoints.Map(calls.MapGroup("/cluster"));
    }

    /// <summary>Only operators may make the calls that tell why deliveries fail.</summary>
    private static void AddOperatorHints(JsonTypeInfo type)
    {
        if (type.Properties.FirstOrDefault(p => p.PropertyType == typeof(ErrorKind)) is not { Get: { } kindOf } kind)
        {
            return;
        }

        type.Properties.Remove(kind);
        var text = type.Properties.First(p => p.Name is "error" or "last_error" or "warning");
        var read = text.Get!;
        text.Get = answer => OperatorHint.AddTo((string?)read(answer), (ErrorKind)kindOf(answer)!);
    }
}
