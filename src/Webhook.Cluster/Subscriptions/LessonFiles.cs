namespace Webhook.Cluster.Subscriptions;

/// <summary>The pages for customers, sample payload and JSON schema, embedded from <c>docs/</c> at build time.</summary>
internal static class LessonFiles
{
    public const string Sample = "lesson.json";
    public const string Schema = "lesson.schema.json";

    public static string Read(string name)
    {
        using var reader = new StreamReader(typeof(LessonFiles).Assembly.GetManifestResourceStream(name)
            ?? throw new InvalidOperationException($"Embedded resource {name} was not found."));
        return reader.ReadToEnd();
    }
}
