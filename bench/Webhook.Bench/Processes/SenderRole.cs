using System.CommandLine;
using System.Diagnostics;
using System.Text.Json.Serialization;
using Webhook.Bench.Measuring;
using Webhook.Messages;

namespace Webhook.Bench.Processes;

/// <summary>How events reach the cluster.</summary>
internal enum Transport
{
    /// <summary><see cref="LessonEventSender"/> by Akka remoting.</summary>
    Remoting,

    /// <summary><see cref="LessonEventSender"/> over HTTP.</summary>
    Http,

    /// <summary>One HTTP request for each event.</summary>
    HttpSingle,
}

/// <summary>Which events to send.</summary>
/// <param name="First">Number of the first.</param>
/// <param name="Count">How many.</param>
/// <param name="Subscriptions">Event <c>n</c> goes to subscription <c>n</c> modulo this.</param>
/// <param name="InFlight">How many may wait for their receipt.</param>
/// <param name="PerSecond">At which rate; 0 for as fast as receipts come.</param>
/// <param name="UnknownOfTen">How many of ten go to customers without a subscription.</param>
/// <param name="OutboxDatabase">An empty PostgreSQL database from whose outbox they are handed over; null to send them.</param>
internal sealed record SendOrder(
    long First, long Count, long Subscriptions, int InFlight, double PerSecond = 0, int UnknownOfTen = 0,
    string? OutboxDatabase = null)
{
    public Transport Transport { get; init; }

    /// <summary>Whether to send typed events instead of lessons.</summary>
    public bool IsTyped { get; init; }

    /// <summary>How many of ten events are typed, for customers without a list.</summary>
    public int UnselectedOfTen { get; init; }

    /// <summary>The events' numbers.</summary>
    [JsonIgnore]
    public IEnumerable<long> Numbers => Enumerable.Range(0, (int)Count).Select(i => First + i);

    public bool IsUnselected(long number) => number % 10 < UnselectedOfTen;

    /// <summary>When an event of a paced load is due, counted from the start of the load.</summary>
    public TimeSpan PlannedTime(long number) => TimeSpan.FromSeconds((number - First) / PerSecond);
}

/// <summary>What became of them.</summary>
/// <param name="Begin">Ticks of the monotonic clock before the first.</param>
/// <param name="Seconds">From there to the last receipt.</param>
/// <param name="Accepted">Receipts <c>Accepted</c>, or <c>Duplicate</c> of an event sent again.</param>
/// <param name="NoSubscription">Receipts that say so.</param>
/// <param name="Other">All others.</param>
internal sealed record SendAnswer(long Begin, double Seconds, long Accepted, long NoSubscription, long Other);

/// <summary>An event sender in its own process. Records when each receipt arrived.</summary>
internal static class SenderRole
{
    public const string Name = "sender";

    /// <summary>The most events that may wait for their receipt.</summary>
    public const int InFlightAtMost = 10_000;

    /// <summary>A paced load would otherwise open a connection for each event that falls due during a stall.</summary>
    private const int MaxConnections = 512;

    public static Command Create()
    {
        var contacts = new Option<string[]>("--contact") { AllowMultipleArgumentsPerToken = true, Required = true };
        var url = new Option<string>("--url") { Required = true };
        var times = new Option<string>("--times") { Required = true };
        var certificates = new Option<string?>("--certificates");
        var key = new Option<string?>("--key");
        var command = new Command(Name, "The sender process that a run starts") { contacts, url, times, certificates, key };
        command.Hidden = true;
        command.SetAction((parsed, _) => RunAsync(
            parsed.GetRequiredValue(contacts), parsed.GetRequiredValue(url), parsed.GetRequiredValue(times),
            parsed.GetValue(certificates), parsed.GetValue(key)));
        return command;
    }

    private static async Task<int> RunAsync(string[] contacts, string url, string path, string? certificates, string? key)
    {
        using var receipts = TimesFile.Open(path);
        var tls = certificates is null ? null : new SenderTlsOptions
        {
            CertificatePath = Path.Combine(certificates, "sender.pfx"),
            AuthorityPath = Path.Combine(certificates, "authority.pem"),
        };
        await using var remoting = Connect(new LessonEventSenderOptions { ContactPoints = contacts, Tls = tls });
        // Created on first use, so that its timers do not count in other scenarios.
        LessonEventSender? overHttp = null;
        using var handler = new SocketsHttpHandler { MaxConnectionsPerServer = MaxConnections };
        using var http = new HttpClient(handler) { BaseAddress = new Uri(url) };
        http.DefaultRequestHeaders.Authorization = key is null ? null : new("Bearer", key);
        try
        {
            return await RoleProcess.ServeAsync<SendOrder, SendAnswer>(order =>
            {
                var sender = order.Transport == Transport.Http
                    ? overHttp ??= Connect(new LessonEventSenderOptions { Url = url, ApiKey = key })
                    : remoting;
                return new Sending(sender, http, receipts, order).RunAsync();
            });
        }
        finally
        {
            overHttp?.Dispose();
        }
    }

    private static LessonEventSender Connect(LessonEventSenderOptions options)
    {
        (options.MaxInFlight, options.FirstWait) = (InFlightAtMost, TimeSpan.FromSeconds(5));
        return LessonEventSender.Connect(options);
    }

    private sealed class Sending(LessonEventSender sender, HttpClient http, TimesFile receipts, SendOrder order) : ILessonEventSender
    {
        private long _next = order.First;
        private long _accepted;
        private long _noSubscription;
        private long _other;

        public async Task<SendAnswer> RunAsync()
        {
            await using var outbox = order.OutboxDatabase is { } database
                ? await FilledOutbox.CreateAsync(database, order.Numbers.Select(LessonOf), this)
                : null;
            var begin = Stopwatch.GetTimestamp();
            await (outbox?.HandOverAsync() ?? (order.PerSecond == 0 ? FastAsync() : PacedAsync(begin)));
            return new SendAnswer(begin, Stopwatch.GetElapsedTime(begin).TotalSeconds, _accepted, _noSubscription, _other);
        }

        private Task FastAsync() => Task.WhenAll(Enumerable.Range(0, order.InFlight).Select(_ => Task.Run(async () =>
        {
            for (var number = Next(); number is { } n; number = Next())
            {
                await SendAsync(n);
            }
        })));

        /// <summary>Sends on schedule, without waiting for receipts, so that a slow node does not reduce its own load.</summary>
        private Task PacedAsync(long begin) => Task.Factory.StartNew(
            () =>
            {
                var sent = new List<Task>();
                foreach (var number in order.Numbers)
                {
                    PreciseSleep.Until(begin, order.PlannedTime(number));
                    sent.Add(SendAsync(number));
                }

                return Task.WhenAll(sent);
            },
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default).Unwrap();

        private long? Next() => Interlocked.Increment(ref _next) - 1 is var number && number < order.First + order.Count ? number : null;

        public async Task<Receipt> SendAsync(LessonCompleted lesson, CancellationToken cancellation = default) =>
            Note(EventIds.Number(lesson.EventId)!.Value, await sender.SendAsync(lesson, cancellation));

        public async Task<Receipt> SendAsync(RenderedEvent rendered, CancellationToken cancellation = default) =>
            Note(EventIds.Number(rendered.EventId)!.Value, await sender.SendAsync(rendered, cancellation));

        private Task<Receipt> SendAsync(long number)
        {
            if (order.Transport == Transport.HttpSingle)
            {
                return PostAsync(number);
            }

            return TypedOf(number) is { } typed ? SendAsync(typed) : SendAsync(LessonOf(number));
        }

        private async Task<Receipt> PostAsync(long number)
        {
            var lesson = TypedOf(number) ?? LessonPayload.ToRendered(LessonOf(number));
            using var request = new HttpRequestMessage(HttpMethod.Post, $"/v1/subscriptions/{lesson.SubscriptionId}/events")
            {
                Content = new ReadOnlyMemoryContent(lesson.Payload) { Headers = { ContentType = new("application/json") } },
                Headers = { { "Idempotency-Key", lesson.EventId } },
            };
            using var response = await http.SendAsync(request);
            if (response.Headers.RetryAfter?.Delta is { } delay)
            {
                await Task.Delay(delay);
                return await PostAsync(number);
            }

            return Note(
                number,
                response.IsSuccessStatusCode
                    ? new Accepted(lesson.SubscriptionId, lesson.EventId)
                    : new Rejected(lesson.SubscriptionId, lesson.EventId, RejectReason.Overloaded, null, $"HTTP {response.StatusCode}"));
        }

        private RenderedEvent? TypedOf(long number) => order.IsTyped || order.IsUnselected(number)
            ? SampleEvent.Typed(EventIds.Subscription(number % order.Subscriptions), number)
            : null;

        private LessonCompleted LessonOf(long number)
        {
            var isUnknown = number % 10 < order.UnknownOfTen;
            return SampleEvent.Of(isUnknown ? $"nobody-{number % order.Subscriptions}" : EventIds.Subscription(number % order.Subscriptions), number);
        }

        private Receipt Note(long number, Receipt receipt)
        {
            switch (receipt)
            {
                case Accepted or Duplicate:
                    // Duplicate where the sender repeated it because the first receipt was late.
                    receipts.Note(number, Stopwatch.GetTimestamp());
                    Interlocked.Increment(ref _accepted);
                    break;
                case Rejected { Reason: RejectReason.NoSubscription }:
                    Interlocked.Increment(ref _noSubscription);
                    break;
                default:
                    Interlocked.Increment(ref _other);
                    break;
            }

            return receipt;
        }
    }
}
