namespace Webhook.Cli;

internal static class LimitedInput
{
    /// <summary>Reads a file or a pipe, whose length is unknown. Returns null as soon as it exceeds the limit.</summary>
    public static byte[]? Read(Stream source, int maxBytes)
    {
        using var bytes = new MemoryStream();
        var buffer = new byte[64 * 1024];
        while (source.Read(buffer) is > 0 and var count)
        {
            if (bytes.Length + count > maxBytes)
            {
                return null;
            }

            bytes.Write(buffer, 0, count);
        }

        return bytes.ToArray();
    }
}
