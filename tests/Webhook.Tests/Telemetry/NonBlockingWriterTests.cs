using System.Text;
using Webhook.Cluster.Telemetry;

namespace Webhook.Tests.Telemetry;

public sealed class NonBlockingWriterTests
{
    [Fact]
    public async Task Lines_are_dropped_while_the_output_is_blocked_and_reported_when_it_recovers()
    {
        using var reader = new ManualResetEventSlim();
        using var read = new MemoryStream();
        var reported = new TaskCompletionSource<long>();
        await using var log = Writer(
            bytes =>
            {
                reader.Wait();
                read.Write(bytes);
                return bytes.Length;
            },
            reported);
        var line = new string('x', 1024 - log.NewLine.Length);
        for (var i = 0; i < (NonBlockingWriter.Capacity / 1024) + 5; i++)
        {
            log.WriteLine(line);
        }

        Assert.Equal(5, log.Dropped);
        reader.Set();
        Assert.Equal(5, await reported.Task.WaitAsync(TimeSpan.FromSeconds(30)));
        Assert.Equal(NonBlockingWriter.Capacity, read.Length);
    }

    [Fact]
    public async Task Lines_for_a_full_disk_are_dropped_and_counted_and_the_next_one_begins_on_a_line_of_its_own()
    {
        using var disk = new MemoryStream();
        var room = 3;
        var reported = new TaskCompletionSource<long>();
        await using var log = Writer(
            bytes =>
            {
                if (room == 0)
                {
                    throw new IOException("No space left on device");
                }

                var taken = Math.Min(room, bytes.Length);
                disk.Write(bytes[..taken]);
                room -= taken;
                return taken;
            },
            reported);
        log.Write("first\n");
        log.Write("second\n");
        await Eventually.TrueAsync(() => log.Dropped == 2, "both lines are dropped");
        room = int.MaxValue;
        log.Write("third\n");
        Assert.Equal(2, await reported.Task.WaitAsync(TimeSpan.FromSeconds(30)));
        Assert.Equal("fir\nthird\n", Encoding.UTF8.GetString(disk.ToArray()));
    }

    private static NonBlockingWriter Writer(Func<ReadOnlySpan<byte>, int> write, TaskCompletionSource<long> reported) =>
        new(write, new UTF8Encoding(false)) { Recovered = reported.SetResult };
}
