using System.Text;

namespace Webhook.Tests.Telemetry;

/// <summary>Reads OTLP's protobuf messages by field number.</summary>
internal static class OtlpFields
{
    /// <summary>The attributes in <paramref name="field"/> that have string values.</summary>
    public static Dictionary<string, string> StringAttributes(byte[] message, int field) =>
        Parts(message, field).Where(tag => Parts(tag, 2).Any(value => Parts(value, 1).Any())).ToDictionary(
            tag => Encoding.UTF8.GetString(Parts(tag, 1).Single()),
            tag => Encoding.UTF8.GetString(Parts(Parts(tag, 2).Single(), 1).Single()));

    /// <summary>The values of a length-delimited protobuf field: bytes, strings or messages.</summary>
    public static IEnumerable<byte[]> Parts(byte[] message, int field)
    {
        for (var at = 0; at < message.Length;)
        {
            var key = Varint(message, ref at);
            switch (key & 7)
            {
                case 0:
                    Varint(message, ref at);
                    break;
                case 1:
                    at += 8;
                    break;
                case 2:
                    var length = (int)Varint(message, ref at);
                    if (key >> 3 == (ulong)field)
                    {
                        yield return message[at..(at + length)];
                    }

                    at += length;
                    break;
                case 5:
                    at += 4;
                    break;
                default:
                    throw new InvalidDataException($"Wire type {key & 7} is not in use.");
            }
        }
    }

    private static ulong Varint(byte[] message, ref int at)
    {
        var value = 0UL;
        for (var shift = 0; ; shift += 7)
        {
            var part = message[at++];
            value |= (ulong)(part & 0x7F) << shift;
            if (part < 0x80)
            {
                return value;
            }
        }
    }
}
