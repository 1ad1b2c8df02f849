namespace Webhook.Persistence.PostgreSql;

/// <summary>
/// Makes PostgreSQL walk an index in its order. Customers differ in size by orders of magnitude, so the planner's estimates are
/// often far off. If it expects few ids, it scans the table for each id. If it expects few records, it reads and sorts all of a
/// subscription's records for each page. A prepared statement also keeps the plan that it got while the table was small.
/// </summary>
internal static class IndexPlans
{
    /// <summary>A select list. The settings end with the transaction, because a pooler shares the session.</summary>
    /// <remarks>A plan that cannot avoid a disabled step gets a huge cost, which would start the JIT compiler.</remarks>
    public const string Settings =
        "set_config('enable_seqscan', 'off', true), set_config('enable_bitmapscan', 'off', true), "
            + "set_config('enable_sort', 'off', true), set_config('jit', 'off', true)";

    /// <summary>The comment that marks a linq2db statement for these settings.</summary>
    public const string Tag = "by key";

    /// <summary>
    /// Callers read only the first result, which rules out a <c>SELECT</c>. Outside a transaction block, <c>SET LOCAL</c> would
    /// log a warning.
    /// </summary>
    private const string Apply = $"{PostgreSqlConnections.PrimaryHint}DO $$ BEGIN PERFORM {Settings}; END $$;\n";

    /// <summary>Returns the SQL that must precede <paramref name="statement"/>; empty unless it has the tag.</summary>
    public static string PrefixFor(string statement) =>
        statement.StartsWith($"/* {Tag} */", StringComparison.Ordinal) ? Apply : "";
}
