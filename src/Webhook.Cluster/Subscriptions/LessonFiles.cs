namespace Webhook.Cluster.Subscriptions;

/// <summary>What <c>docs/</c> says to customers' engineers and their programs, as this node was built with it.</summary>
internal static class LessonFiles
{
    public const string Guide = "receiving.md";
    public const string Sample = "lesson.json";
    public const string Schema = "lesson.schema.json";

    /// <summary>The text of one of these files.</summary>
    public static string Read(string name)
    {
        using var reader = new StreamReader(typeof(LessonFiles).Assembly.GetManifestResourceStream(name)
            ?? throw new InvalidOperationException($"{name} is no resource of this program."));
        return reader.ReadToEnd();
    }
}
