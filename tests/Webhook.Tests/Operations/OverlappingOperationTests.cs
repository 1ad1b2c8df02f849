using Microsoft.Extensions.DependencyInjection;
using Webhook.Cluster.Actors;
using Webhook.Cluster.Dashboard.Subscriptions;
using Webhook.Cluster.Operations;
using Webhook.Cluster.Security;
using Webhook.Cluster.Subscriptions;
using Webhook.Domain;
using Webhook.Domain.Commands;
using static Webhook.Tests.Operations.Callers;

namespace Webhook.Tests.Operations;

/// <summary>In each test, another request changes the subscription after an operation has checked it.</summary>
public sealed class OverlappingOperationTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private const string Url = "https://example.com/hook";
    private const string OtherUrl = "https://other.example.com/hook";

    private static readonly Caller Operator = Staff(ApiRole.Operator);

    private readonly ApiNode _node = shared.Node;
    private readonly string _id = $"overlap-{Guid.NewGuid():N}";

    private string Route => $"/v1/subscriptions/{_id}";

    [Fact]
    public async Task A_rotation_during_a_cancellation_fails_like_a_rotation_after_it()
    {
        await CreateAsync();

        var during = await OperationsWith(Before<PutSubscription>(CancelAsync)).RotateSecretAsync(Operator, _id);
        var after = await Get<SubscriptionOperations>().RotateSecretAsync(Operator, _id);

        Assert.Equal(CommandError.Conflict, during.Rejection?.Reason);
        Assert.Equal(after.Rejection, during.Rejection);
        Assert.Equal(Phase.Cancelled, (await ReadAsync()).Phase);
    }

    [Theory]
    [InlineData(nameof(GetSubscription))]
    [InlineData(nameof(PutSubscription))]
    public async Task A_former_customer_does_not_get_the_next_customers_secret(string message)
    {
        var view = await CreateAsync();
        var client = message == nameof(GetSubscription)
            ? Before<GetSubscription>(ReassignAsync)
            : Before<PutSubscription>(ReassignAsync);

        var rotated = await OperationsWith(client).RotateSecretAsync(CustomerOf(view), view);

        Assert.Equal(CommandError.Conflict, rotated.Rejection?.Reason);
        Assert.False((await ReadAsync()).SecretSet);
    }

    [Fact]
    public async Task A_save_on_a_page_does_not_undo_a_cancellation()
    {
        var view = await CreateAsync();
        var change = SettingsChange.None with { CallbackUrl = Url };

        var saved = await OperationsWith(Before<PutSubscription>(CancelAsync)).PutAsync(CustomerOf(view), view, change);

        Assert.Equal(CommandError.Conflict, saved.Rejection?.Reason);
        Assert.Equal(Phase.Cancelled, (await ReadAsync()).Phase);
    }

    [Fact]
    public async Task A_former_customers_save_does_not_redirect_the_next_customers_events()
    {
        var view = await CreateAsync();
        var change = SettingsChange.None with { CallbackUrl = Url };

        var saved = await OperationsWith(Before<PutSubscription>(ReassignAsync)).PutAsync(CustomerOf(view), view, change);

        Assert.Equal(CommandError.Conflict, saved.Rejection?.Reason);
        Assert.Equal(OtherUrl, (await ReadAsync()).CallbackUrl);
    }

    [Fact]
    public async Task A_customers_save_does_not_move_a_credential_that_was_stored_meanwhile_to_another_host()
    {
        var view = await CreateAsync();
        var change = SettingsChange.None with { CallbackUrl = $"{Url}/v2" };
        var client = Before<PutSubscription>(
            () => _node.OkAsync(HttpMethod.Put, Route, $$"""{"callback_url":"{{OtherUrl}}","authorization":"Bearer other"}"""));

        var saved = await OperationsWith(client).PutAsync(CustomerOf(view), view, change);

        Assert.Equal((CommandError.Invalid, "callback_url"), (saved.Rejection?.Reason, saved.Rejection?.Field));
        Assert.Equal(OtherUrl, (await ReadAsync()).CallbackUrl);
    }

    [Fact]
    public async Task A_customer_changes_the_host_by_entering_the_credential_again()
    {
        var view = await CreateAsync();
        var operations = Get<SubscriptionOperations>();
        await _node.OkAsync(HttpMethod.Put, Route, """{"authorization":"Bearer same"}""");
        var change = SettingsChange.None with { CallbackUrl = OtherUrl, Authorization = new Secret("Bearer same") };

        Assert.Null((await operations.PutAsync(CustomerOf(view), view, change)).Rejection);
    }

    [Fact]
    public async Task A_link_for_the_customer_on_a_page_never_opens_the_next_customers_portal()
    {
        var view = await CreateAsync();
        var client = Before<GetSubscription>(ReassignAsync);
        var customers = Create<CustomerOperations>(client, Create<LinkIssuer>(client, "https://portal.example.com"));

        var link = await customers.CreateLinkAsync(Operator, view, TimeSpan.FromHours(1), "");

        Assert.Contains("created again", link.Rejection?.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Only_staff_are_told_that_the_subscription_on_their_page_was_created_again()
    {
        var view = await CreateAsync();
        await ReassignAsync();
        var change = SettingsChange.None with { CallbackUrl = Url };

        var staff = await Get<SubscriptionOperations>().PutAsync(Operator, view, change);
        var customer = await Get<SubscriptionOperations>().PutAsync(CustomerOf(view), view, change);

        Assert.Matches("created again.*Reload", staff.Rejection?.Detail);
        Assert.Equal(OperationRunner.NotVisible, customer.Rejection);
    }

    [Fact]
    public async Task A_former_customer_cannot_email_the_next_customers_contact()
    {
        var view = await CreateAsync();
        var customers = Create<CustomerOperations>(Before<GetSubscription>(ReassignAsync));

        var sent = await customers.SendVerificationEmailAsync(CustomerOf(view), view);

        Assert.Equal(OperationRunner.NotVisible, sent.Rejection);
    }

    [Fact]
    public async Task A_former_customer_does_not_see_what_was_read_from_the_next_customers_subscription()
    {
        var view = await CreateAsync();

        var read = await Get<OperationRunner>().RunAsync<SubscriptionView>(
            CustomerOf(view), Operation.ViewEvents, view, async () =>
            {
                await ReassignAsync();
                return await ReadAsync();
            });

        Assert.Equal(OperationRunner.NotVisible, read.Rejection);
    }

    [Theory]
    [InlineData(true, false, Phase.Idle)]
    [InlineData(true, true, Phase.Paused)]
    [InlineData(false, false, Phase.Paused)]
    public async Task Resume_all_ends_only_a_pause_that_its_dialog_named(bool isNamed, bool isPausedAgain, Phase expected)
    {
        await CreateAsync();
        await _node.OkAsync(HttpMethod.Post, $"{Route}/pause");
        var openedAt = DateTimeOffset.UtcNow;
        var operations = OperationsWith(Before<ResumeSubscription>(async () =>
        {
            await _node.OkAsync(HttpMethod.Post, $"{Route}/{(isPausedAgain ? "resume" : "pause")}");
            await _node.OkAsync(HttpMethod.Post, $"{Route}/pause");
        }));
        var context = new BulkContext(operations, Get<EventOperations>(), Get<RejectionOperations>(), Operator, openedAt)
        {
            Pauses = new HashSet<string> { isNamed ? _id : "another" },
        };

        var rejection = await BulkAction.All.Single(action => action.Name == "resume").Apply(context, _id);

        Assert.Equal(expected, (await ReadAsync()).Phase);
        Assert.Equal(expected == Phase.Paused, rejection?.Detail.Contains("meantime", StringComparison.Ordinal) ?? false);
    }

    [Theory]
    [InlineData("resume", "running")]
    [InlineData("replay", "parked")]
    [InlineData("resolve", "resolved")]
    public async Task A_bulk_action_that_finds_nothing_left_to_do_is_no_update(string name, string keyWord)
    {
        await CreateAsync();
        var context = new BulkContext(
            Get<SubscriptionOperations>(), Get<EventOperations>(), Get<RejectionOperations>(), Operator, DateTimeOffset.UtcNow);

        var rejection = await BulkAction.All.Single(action => action.Name == name).Apply(context, _id);

        Assert.Equal(CommandError.Conflict, rejection?.Reason);
        Assert.Contains(keyWord, rejection?.Detail, StringComparison.Ordinal);
    }

    private async Task<SubscriptionView> CreateAsync()
    {
        await _node.CreateAsync(_id, Url);
        return await ReadAsync();
    }

    private async Task<SubscriptionView> ReadAsync() =>
        (await Get<SubscriptionClient>().AskAsync(new GetSubscription(_id), default)).Value!;

    private Task CancelAsync() => _node.OkAsync(HttpMethod.Delete, Route);

    /// <summary>Gives the id to another customer, by claiming that the same customer is returning.</summary>
    private async Task ReassignAsync()
    {
        await CancelAsync();
        await _node.OkAsync(HttpMethod.Put, $"{Route}?discard=false", $$"""{"callback_url":"{{OtherUrl}}"}""");
    }

    private T Get<T>()
        where T : notnull => _node.Services.GetRequiredService<T>();

    private T Create<T>(params object[] arguments) => ActivatorUtilities.CreateInstance<T>(_node.Services, arguments);

    private SubscriptionOperations OperationsWith(SubscriptionClient client) =>
        Create<SubscriptionOperations>(client, Create<SettingsWriter>(client));

    private SubscriptionClient Before<TMessage>(Func<Task> change) => OvertakenClient.Create<TMessage>(_node, change);
}
