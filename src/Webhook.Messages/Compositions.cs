namespace Webhook.Messages;

/// <summary>
/// Unicode's compositions of lowercase letters. Normalization does nothing with <c>InvariantGlobalization</c>, which nodes use.
/// </summary>
/// <remarks>Stored learner hashes depend on this table, so it must not change.</remarks>
internal static class Compositions
{
    /// <summary>Each entry has a combining mark, followed by pairs of a letter and its composition with that mark.</summary>
    private static readonly string[] Table =
    [
        "\u0300aàeèiìoòuùüǜnǹеѐиѝēḕōṑwẁâầăằêềôồơờưừyỳ",
        "\u0301aáeéiíoóuúyýcćlĺnńrŕsśzźüǘgǵåǻæǽøǿϊΐαάεέηήιίϋΰοόυύωώгѓкќçḉēḗïḯkḱmḿõṍōṓpṕũṹwẃâấăắêếôốơớưứ",
        "\u0302aâeêiîoôuûcĉgĝhĥjĵsŝwŵyŷzẑạậẹệọộ", "\u0303aãnñoõiĩuũvṽâẫăẵeẽêễôỗơỡưữyỹ",
        "\u0304aāeēiīoōuūüǖäǟȧǡæǣǫǭöȫõȭȯȱyȳиӣуӯgḡḷḹṛṝ", "\u0306aăeĕgğiĭoŏuŭийуўжӂаӑеӗȩḝạặ",
        "\u0307cċeėgġzżaȧoȯbḃdḋfḟhḣmṁnṅpṗrṙsṡśṥšṧṣṩtṫwẇxẋyẏſẛ",
        "\u0308aäeëiïoöuüyÿιϊυϋеёіїаӓәӛжӝзӟиӥоӧөӫэӭуӱчӵыӹhḧõṏūṻwẅxẍtẗ", "\u0309aảâẩăẳeẻêểiỉoỏôổơởuủưửyỷ", "\u030Aaåuůwẘyẙ",
        "\u030Boőuűуӳ", "\u030Ccčdďeělľnňrřsštťzžaǎiǐoǒuǔüǚgǧkǩʒǯjǰhȟ", "\u030Faȁeȅiȉoȍrȑuȕѵѷ", "\u0311aȃeȇiȋoȏrȓuȗ",
        "\u031Boơuư", "\u0323bḅdḍhḥkḳlḷmṃnṇrṛsṣtṭvṿwẉzẓaạeẹiịoọơợuụưựyỵ", "\u0324uṳ", "\u0325aḁ", "\u0326sștț",
        "\u0327cçgģkķlļnņrŗsştţeȩdḑhḩ", "\u0328aąeęiįuųoǫ", "\u032Ddḓeḙlḽnṋtṱuṷ", "\u032Ehḫ", "\u0330eḛiḭuṵ",
        "\u0331bḇdḏkḵlḻnṉrṟtṯzẕhẖ",
        "\u3099かがきぎくぐけげこごさざしじすずせぜそぞただちぢつづてでとどはばひびふぶへべほぼうゔゝゞカガキギクグ",
        "\u3099ケゲコゴサザシジスズセゼソゾタダチヂツヅテデトドハバヒビフブヘベホボウヴワヷヰヸヱヹヲヺヽヾ",
        "\u309Aはぱひぴふぷへぺほぽハパヒピフプヘペホポ",
    ];

    /// <param name="extraEntries">Further entries, in the table's format.</param>
    public static Dictionary<(char Letter, char Mark), char> Create(params string[] extraEntries) => Table.Concat(extraEntries)
        .SelectMany(entry => entry[1..].Chunk(2).Select(pair => KeyValuePair.Create((pair[0], entry[0]), pair[1])))
        .ToDictionary();
}
