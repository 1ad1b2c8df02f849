using System.Globalization;
using System.Text;

namespace Webhook.Domain;

/// <summary>
/// Host names as name servers know them (IDNA). The runtime leaves case and composed letters to ICU, which many machines do not
/// have; without it <c>Ärzte</c> would be looked up under another name than <c>ärzte</c>.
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

    /// <summary>
    /// Small letters that Unicode composes, by the mark that follows the letter: the letters, and what becomes of each.
    /// </summary>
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

    /// <summary>The host of <paramref name="url"/> in ASCII; null when it has no such form.</summary>
    public static string? InAscii(Uri url)
    {
        ArgumentNullException.ThrowIfNull(url);
        try
        {
            var host = url.HostNameType == UriHostNameType.Dns && !Ascii.IsValid(url.Host)
                ? Mapping.GetAscii(Compose(url.Host.ToLowerInvariant()))
                : url.IdnHost;
            // The zone of an IPv6 address is not brought into ASCII.
            return host.Length > 0 && Ascii.IsValid(host) ? host : null;
        }
        catch (Exception e) when (e is UriFormatException or ArgumentException)
        {
            return null;
        }
    }

    /// <summary>The host of <paramref name="url"/> as its owner writes it: <c>bücher.example</c>.</summary>
    public static string ForPeople(Uri url)
    {
        var host = InAscii(url) ?? url.Host;
        try
        {
            return Mapping.GetUnicode(host) is var name && InvisibleCharacters.Find(name) is null ? name : host;
        }
        catch (ArgumentException)
        {
            return host;
        }
    }

    /// <summary>Puts small letters and the marks that follow them together, as names are registered.</summary>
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

        // Korean syllables follow a formula (Unicode, section 3.12).
        var (leading, vowel, trailing) = (letter - FirstLeading, next - FirstVowel, next - BeforeTrailing);
        var syllable = letter - FirstSyllable;
        return leading is >= 0 and < 19 && vowel is >= 0 and < Vowels
                ? (char)(FirstSyllable + (((leading * Vowels) + vowel) * Trailings))
            : syllable is >= 0 and < 11_172 && syllable % Trailings == 0 && trailing is > 0 and < Trailings
                ? (char)(letter + trailing)
            : null;
    }
}
