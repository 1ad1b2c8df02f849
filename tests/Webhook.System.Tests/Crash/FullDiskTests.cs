using System.Net;
using System.Text;
using Webhook.Harness.Databases;
using Webhook.Messages;

namespace Webhook.Tests.Crash;

/// <summary>A node on a small file system in memory.</summary>
public sealed class FullDiskTests : IAsyncLifetime, IDisposable
{
    private readonly TempFolder _folder = new();

    public Task InitializeAsync()
    {
        Linux.Require("a small tmpfs");
        return ToolRun.OfAsync("mount", "-t", "tmpfs", "-o", "size=16m", "tmpfs", _folder.Path);
    }

    public Task DisposeAsync() => ToolRun.OfAsync("umount", "--lazy", _folder.Path);

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task What_a_full_disk_does_not_take_is_to_be_sent_again_and_all_that_was_accepted_arrives()
    {
        await using var endpoint = await ScriptedEndpoint.StartAsync(_ => 200);
        await using var node = await ApiNode.StartAsync(_folder);
        await node.CreateAsync("customer", endpoint.Url);
        var filler = Path.Combine(_folder.Path, "filler");
        Fill(filler);

        var accepted = new List<string>();
        HttpStatusCode status;
        do
        {
            var id = $"event-{accepted.Count}";
            status = await SendAsync(node, id);
            if (status == HttpStatusCode.Accepted)
            {
                accepted.Add(id);
            }
        }
        while (status == HttpStatusCode.Accepted);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, status);
        await ReadyAnswersAsync(node, HttpStatusCode.ServiceUnavailable);

        File.Delete(filler);
        await Eventually.TrueAsync(async () => await SendAsync(node, "last") == HttpStatusCode.Accepted, "events are accepted again");
        await ReadyAnswersAsync(node, HttpStatusCode.OK);
        await Eventually.TrueAsync(
            () => accepted.Append("last").All(id => endpoint.All.Any(post => post.WebhookId == id)), "all that was accepted arrives");
        await node.AwaitAsync("customer", view => view.GetProperty("undelivered").GetInt32() == 0, "nothing waits");
    }

    private static void Fill(string file)
    {
        using var disk = new FileStream(file, FileMode.Create, FileAccess.Write, FileShare.None, bufferSize: 0);
        var page = new byte[4096];
        try
        {
            while (true)
            {
                disk.Write(page);
            }
        }
        catch (IOException)
        {
            // It is full.
        }
    }

    private static async Task<HttpStatusCode> SendAsync(ApiNode node, string id)
    {
        var lesson = Lessons.Sample("customer", id);
        var large = new CustomFields().Add("Notes", new string('x', 60_000));
        var json = Encoding.UTF8.GetString(LessonPayload.Render(lesson with { User = lesson.User with { CustomFields = large } }));
        return (await node.CallAsync(HttpMethod.Post, "/v1/subscriptions/customer/events", json, id)).Status;
    }

    private static Task ReadyAnswersAsync(ApiNode node, HttpStatusCode expected) =>
        Eventually.TrueAsync(
            async () =>
            {
                using var answer = await node.Http.GetAsync(new Uri("/healthz/ready", UriKind.Relative));
                return answer.StatusCode == expected;
            },
            $"the ready check answers {expected}");
}
