using System.Collections;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using DevLab.JmesPath.Functions;
using Newtonsoft.Json.Linq;

namespace Webhook.Delivery.Transformations;

/// <summary>Replaces those of the library's text functions that are inexact, or cost more than their arguments' size.</summary>
internal static partial class TextFunctions
{
    [GeneratedRegex(@"\A(?>[ \t\r\n]*-?(?:0|[1-9][0-9]*)(?:\.[0-9]+)?(?:[eE][+-]?[0-9]+)?[ \t\r\n]*)\z")]
    private static partial Regex JsonNumber { get; }

    public sealed class Length : LengthFunction
    {
        public override JToken Execute(params JmesPathFunctionArgument[] args) =>
            args[0].Token is JValue { Value: string text } ? new JValue(TextCharacters.Count(text)) : base.Execute(args);
    }

    public sealed class Reverse : ReverseFunction
    {
        public override JToken Execute(params JmesPathFunctionArgument[] args)
        {
            if (args[0].Token is not JValue { Value: string text })
            {
                return base.Execute(args);
            }

            var length = TextCharacters.Count(text);
            return new JValue(TextCharacters.Select(text, new SlicePositions(length - 1, -1, length)));
        }
    }

    /// <summary>The library searches the whole second argument for each character that it removes.</summary>
    public sealed class Trim(string name, bool trimsStart, bool trimsEnd) : TrimFunction(name)
    {
        /// <summary>The characters to remove. Empty between calls, because clearing all bits would cost too much.</summary>
        [ThreadStatic]
        private static BitArray? _listed;

        public override JToken Execute(params JmesPathFunctionArgument[] args)
        {
            var text = EnsureString(args[0]).AsSpan();
            var characters = args.Length > 1 ? EnsureString(args[1]) : "";
            var listed = _listed ??= new BitArray(char.MaxValue + 1);

            SetListed(true);
            while (trimsStart && text.Length > 0 && IsRemoved(text[0]))
            {
                text = text[1..];
            }

            while (trimsEnd && text.Length > 0 && IsRemoved(text[^1]))
            {
                text = text[..^1];
            }

            SetListed(false);
            return new JValue(text.ToString());

            bool IsRemoved(char character) => characters.Length == 0 ? char.IsWhiteSpace(character) : listed[character];

            void SetListed(bool isListed)
            {
                foreach (var character in characters)
                {
                    listed[character] = isListed;
                }
            }
        }
    }

    public sealed class Join(WorkMeter meter) : JoinFunction
    {
        public override void Validate(params JmesPathFunctionArgument[] args)
        {
            if (args[1].Token is JArray items && items.Any(item => item.Type != JTokenType.String))
            {
                throw new TransformationException(
                    "The function join combines only text. Convert a number with to_string(), and give an optional or custom "
                    + "field a default, as in user.ext_uid || ''.");
            }

            base.Validate(args);
        }

        public override JToken Execute(params JmesPathFunctionArgument[] args)
        {
            meter.Charge((long)args[0].Token.Value<string>()!.Length * ((JArray)args[1].Token).Count);
            return base.Execute(args);
        }
    }

    public sealed class Contains(WorkMeter meter) : ContainsFunction
    {
        public override JToken Execute(params JmesPathFunctionArgument[] args)
        {
            if (args[0].Token is JArray items)
            {
                return new JValue(items.Any(item => ExactJson.AreEqual(item, args[1].Token)));
            }

            // The library's contains() finds a number's digits in a string, which the JMESPath specification does not allow.
            if (args[1].Token.Type != JTokenType.String)
            {
                return new JValue(false);
            }

            var (text, part) = (args[0].Token.Value<string>()!, args[1].Token.Value<string>()!);
            meter.Charge((long)text.Length * part.Length / WorkMeter.SearchedPerUnit);
            return new JValue(text.Contains(part, StringComparison.Ordinal));
        }
    }

    /// <summary><c>to_string()</c>, preserving the original text of numbers.</summary>
    public sealed class ToText(WorkMeter meter) : ToStringFunction
    {
        private const int MaxBytesPerCharacter = 3;

        public override JToken Execute(params JmesPathFunctionArgument[] args)
        {
            if (args[0].Token.Type == JTokenType.String)
            {
                return args[0].Token;
            }

            // The argument's charge does not cover a number's digits, so stop once the result cannot be paid for.
            return ExactJson.TryWrite(args[0].Token, meter.Remaining * MaxBytesPerCharacter, out var json)
                ? new JValue(Encoding.UTF8.GetString(json.Span))
                : throw WorkMeter.Exhausted();
        }
    }

    /// <summary><c>to_number()</c>, preserving the number's text from the string.</summary>
    public sealed class ToNumber : ToNumberFunction
    {
        public override JToken Execute(params JmesPathFunctionArgument[] args)
        {
            if (args[0].Token is not JValue { Value: string text })
            {
                return base.Execute(args);
            }

            // The parser's exception would cost far more than the call is charged.
            if (!JsonNumber.IsMatch(text))
            {
                return JValue.CreateNull();
            }

            using var number = JsonDocument.Parse(text);
            return ExactJson.Read(number.RootElement);
        }
    }
}
