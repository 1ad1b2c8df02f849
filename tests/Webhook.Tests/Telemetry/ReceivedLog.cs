using System.Text;
using static Webhook.Tests.Telemetry.OtlpFields;

namespace Webhook.Tests.Telemetry;

internal sealed record ReceivedLog(byte[] Record)
{
    public string Body => string.Concat(Parts(Record, 5).SelectMany(body => Parts(body, 1)).Select(Encoding.UTF8.GetString));

    public Dictionary<string, string> Attributes => StringAttributes(Record, 6);

    /// <summary>The records of an <c>ExportLogsServiceRequest</c>.</summary>
    public static IEnumerable<ReceivedLog> AllIn(byte[] request) =>
        from resource in Parts(request, 1)
        from scope in Parts(resource, 2)
        from log in Parts(scope, 2)
        select new ReceivedLog(log);
}
