using System.Globalization;
using System.Text;

namespace Webhook.Domain;

/// <summary>
/// Converts international host names to their DNS form (IDNA). .NET relies on ICU for case folding and composition, and many
/// machines lack it; <c>Ärzte</c> and <c>ärzte</c> would then resolve differently.
/// </summary>
public static class HostName
{
    private const char FirstLeading = '\u1100';
    private const char FirstVowel = '\u1161';
    private const char BeforeTrailing = '\u11a7';
    private const char FirstSyllable = '\uac00';
    private const int Vowels = 21;
    private const int Trailings = 28;

    private static readonly IdnMapping Mapping = new();

    /// <summary>Unicode compositions by combining mark: the lowercase base letters, and the composed form of each.</summary>
    private static readonly Dictionary<char, (string Letters, string Composed)> Marks = new()
    {
        ['\u0300'] = ("aeiouünеиēōwâăêôơưy", "àèìòùǜǹѐѝḕṑẁầằềồờừỳ"),
        ['\u0301'] = ("aeiouyclnrszügåæøϊαεηιϋουωгкçēïkmõōpũwâăêôơư", "áéíóúýćĺńŕśźǘǵǻǽǿΐάέήίΰόύώѓќḉḗḯḱḿṍṓṕṹẃấắếốớứ"),
        ['\u0302'] = ("aeioucghjswyzạẹọ", "âêîôûĉĝĥĵŝŵŷẑậệộ"),
        ['\u0303'] = ("anoiuvâăeêôơưy", "ãñõĩũṽẫẵẽễỗỡữỹ"),
        ['\u0304'] = ("aeiouüäȧæǫöõȯyиуgḷṛ", "āēīōūǖǟǡǣǭȫȭȱȳӣӯḡḹṝ"),
        ['\u0306'] = ("aegiouиужаеȩạ", "ăĕğĭŏŭйўӂӑӗḝặ"),
        ['\u0307'] = ("cegzaobdfhmnprsśšṣtwxyſ", "ċėġżȧȯḃḋḟḣṁṅṗṙṡṥṧṩṫẇẋẏẛ"),
        ['\u0308'] = ("aeiouyιυеіаәжзиоөэучыhõūwxt", "äëïöüÿϊϋёїӓӛӝӟӥӧӫӭӱӵӹḧṏṻẅẍẗ"),
        ['\u0309'] = ("aâăeêioôơuưy", "ảẩẳẻểỉỏổởủửỷ"),
        ['\u030a'] = ("auwy", "åůẘẙ"),
        ['\u030b'] = ("ouу", "őűӳ"),
        ['\u030c'] = ("cdelnrstzaiouügkʒjh", "čďěľňřšťžǎǐǒǔǚǧǩǯǰȟ"),
        ['\u030f'] = ("aeioruѵ", "ȁȅȉȍȑȕѷ"),
        ['\u0311'] = ("aeioru", "ȃȇȋȏȓȗ"),
        ['\u031b'] = ("ou", "ơư"),
        ['\u0323'] = ("bdhklmnrstvwzaeioơuưy", "ḅḍḥḳḷṃṇṛṣṭṿẉẓạẹịọợụựỵ"),
        ['\u0324'] = ("u", "ṳ"),
        ['\u0325'] = ("a", "ḁ"),
        ['\u0326'] = ("st", "șț"),
        ['\u0327'] = ("cgklnrstedh", "çģķļņŗşţȩḑḩ"),
        ['\u0328'] = ("aeiuo", "ąęįųǫ"),
        ['\u032d'] = ("delntu", "ḓḙḽṋṱṷ"),
        ['\u032e'] = ("h", "ḫ"),
        ['\u0330'] = ("eiu", "ḛḭṵ"),
        ['\u0331'] = ("bdklnrtzh", "ḇḏḵḻṉṟṯẕẖ"),
        ['\u0653'] = ("ا", "آ"),
        ['\u0654'] = ("اويەہے", "أؤئۀۂۓ"),
        ['\u0655'] = ("ا", "إ"),
        ['\u3099'] = ("かきくけこさしすせそたちつてとはひふへほうゝカキクケコサシスセソタチツテトハヒフヘホウワヰヱヲヽ", "がぎぐげござじずぜぞだぢづでどばびぶべぼゔゞガギグゲゴザジズゼゾダヂヅデドバビブベボヴヷヸヹヺヾ"),
        ['\u309a'] = ("はひふへほハヒフヘホ", "ぱぴぷぺぽパピプペポ"),
    };

    /// <summary>The ASCII (Punycode) form of the URL's host; null if the host has no valid form.</summary>
    public static string? ToAscii(Uri url)
    {
        ArgumentNullException.ThrowIfNull(url);
        try
        {
            var host = url.HostNameType == UriHostNameType.Dns && !Ascii.IsValid(url.Host)
                ? Mapping.GetAscii(Compose(url.Host.ToLowerInvariant()))
                : url.IdnHost;
            // IdnHost leaves non-ASCII characters in an IPv6 zone id.
            return host.Length > 0 && Ascii.IsValid(host) ? host : null;
        }
        catch (Exception e) when (e is UriFormatException or ArgumentException)
        {
            return null;
        }
    }

    /// <summary>The Unicode form of the URL's host for display, such as <c>bücher.example</c>.</summary>
    public static string ToUnicode(Uri url)
    {
        var host = ToAscii(url) ?? url.Host;
        try
        {
            return Mapping.GetUnicode(host) is var name && InvisibleCharacters.Find(name) is null ? name : host;
        }
        catch (ArgumentException)
        {
            return host;
        }
    }

    /// <summary>Composes lowercase letters with their combining marks, which is the form in which names are registered.</summary>
    private static string Compose(string text)
    {
        var composed = new StringBuilder(text.Length);
        foreach (var next in text)
        {
            if (composed.Length > 0 && Compose(composed[^1], next) is { } one)
            {
                composed[^1] = one;
            }
            else
            {
                composed.Append(next);
            }
        }

        return composed.ToString();
    }

    private static char? Compose(char letter, char next)
    {
        if (Marks.TryGetValue(next, out var mark))
        {
            return mark.Letters.IndexOf(letter, StringComparison.Ordinal) is >= 0 and var at ? mark.Composed[at] : null;
        }

        // Hangul syllables are composed arithmetically, without a table (Unicode, section 3.12).
        var (leading, vowel, trailing) = (letter - FirstLeading, next - FirstVowel, next - BeforeTrailing);
        var syllable = letter - FirstSyllable;
        return leading is >= 0 and < 19 && vowel is >= 0 and < Vowels
                ? (char)(FirstSyllable + (((leading * Vowels) + vowel) * Trailings))
            : syllable is >= 0 and < 11_172 && syllable % Trailings == 0 && trailing is > 0 and < Trailings
                ? (char)(letter + trailing)
            : null;
    }
}
