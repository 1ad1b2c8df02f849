using Webhook.Domain.Commands;

namespace Webhook.Tests.Domain;

internal static class InvalidSetting
{
    public static CommandRejected AssertFault(string field, object? answer)
    {
        var fault = Assert.IsType<CommandRejected>(answer);
        Assert.Equal((CommandError.Invalid, field), (fault.Reason, fault.Field));
        return fault;
    }
}
