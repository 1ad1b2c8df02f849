using Webhook.Cluster.Mail;
using Webhook.Cluster.Telemetry;

namespace Webhook.Tests.Mail;

public sealed class EmailCounterTests
{
    private readonly Measured _measured = new();
    private readonly EmailCounter _counter;

    public EmailCounterTests() => _counter = new EmailCounter(new WebhookMeter(_measured.Meters));

    [Theory]
    [InlineData("AUTH", "535 5.7.8 Wrong password")]
    [InlineData("MAIL", "550 5.7.1 Sender not allowed")]
    [InlineData("RCPT", "530 5.7.0 Authentication required")]
    public async Task An_error_that_cannot_depend_on_the_recipient_is_a_failure_immediately(string verb, string response)
    {
        _counter.CountError("a@example.com", await ScriptedMailServer.FailAsync(verb, _ => response));
        Assert.Equal(1, Count("failed"));
    }

    [Theory]
    [InlineData("452 4.2.2 Over quota")]
    [InlineData("550 5.7.1 Not permitted")]
    [InlineData("421 Closing the connection")]
    public async Task An_ambiguous_error_is_a_failure_only_for_a_second_mailbox_in_a_row(string response)
    {
        var error = await ScriptedMailServer.FailAsync("RCPT", _ => response);
        _counter.CountError("a@example.com", error);
        _counter.CountError("A@example.com", error);
        _counter.CountSent();
        _counter.CountError("b@example.com", error);
        Assert.Equal((1, 3, 0), (Count("sent"), Count("refused"), Count("failed")));

        _counter.CountError("a@example.com", error);
        _counter.CountError("a@example.com", error);
        Assert.Equal(1, Count("failed"));
    }

    [Fact]
    public async Task Unknown_recipients_are_never_failures()
    {
        var error = await ScriptedMailServer.FailAsync("RCPT", _ => "550 5.1.1 User unknown");
        _counter.CountError("a@example.com", error);
        _counter.CountError("b@example.com", error);
        Assert.Equal((2, 0), (Count("refused"), Count("failed")));
    }

    private long Count(string outcome) => _measured.Count("webhook.emails", outcome);
}
