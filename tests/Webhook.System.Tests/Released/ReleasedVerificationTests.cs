using System.Security.Cryptography;
using LinqToDB.Data;
using Webhook.Cluster.Security.Encryption;
using Webhook.Harness.Nodes;

namespace Webhook.Tests.Released;

/// <summary><c>database verify</c> on the databases of released versions.</summary>
public sealed class ReleasedVerificationTests(SharedPostgres postgres) : IDisposable, IClassFixture<SharedPostgres>
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [EachReleased("sqlite")]
    [EachReleased("postgresql")]
    public async Task A_released_database_is_sound_and_its_balance_matches_its_contents(string version, string name)
    {
        var released = new ReleasedState(version);
        var database = name == "sqlite" ? NodeDatabase.Sqlite(_folder.File) : await postgres.NewDatabaseAsync();
        if (name == "sqlite")
        {
            released.CopySqlite(_folder);
        }
        else
        {
            await released.RestoreAsync(database, _folder);
        }

        var reports = await Verifier.RunAsync(database, name == "sqlite" ? _folder.Path : null);
        Assert.Empty(reports.Findings());
        Assert.True(reports.Sum(report => report.Secrets) > 0);
        foreach (var listed in released.ContentsOf(name).GetProperty("subscriptions").EnumerateObject().Where(s => s.Name != "_operations"))
        {
            var (view, balance) = (listed.Value.GetProperty("view"), reports.Single(report => report.Id == listed.Name).Balance);
            Assert.Equal(
                (listed.Name, view.GetProperty("undelivered").GetInt64(), view.GetProperty("parked").GetInt64(), view.GetProperty("delivered").GetInt64()),
                (listed.Name, balance.Queued, balance.Parked, balance.Delivered));
        }
    }

    [Theory]
    [EachReleased]
    public void A_released_database_without_its_keys_folder_is_not_a_first_start(string version)
    {
        new ReleasedState(version).CopySqlite(_folder);
        Directory.Delete(Path.Combine(_folder.Path, "keys"), recursive: true);
        Assert.True(new KeyRing(new SecretsOptions(), _folder.Path, _folder.OpenDatabase()).Read().IsLockedOut);
    }

    [Fact]
    public async Task The_command_exits_with_0_and_changes_no_file()
    {
        new ReleasedState("0.3.0").CopySqlite(_folder);
        var before = Files();
        var (code, output, error) = await VerifyAsync();
        Assert.True(code == 0, output + error);
        Assert.Matches(@"Subscriptions +12\b", output);
        Assert.Contains("undetectable", output, StringComparison.Ordinal);
        Assert.Equal(before, Files());
    }

    [Fact]
    public async Task The_command_exits_with_1_and_names_a_missing_record_a_damaged_snapshot_and_a_missing_key()
    {
        new ReleasedState("0.5.0").CopySqlite(_folder);
        var keys = Path.Combine(_folder.Path, "keys");
        Directory.Delete(keys, recursive: true);
        await _folder.OpenDatabase().WriteAsync(connection => connection.ExecuteAsync(
            "DELETE FROM journal WHERE persistence_id = 'subscription-paused' AND sequence_number = 4; "
                + "UPDATE snapshot SET snapshot = x'00' WHERE persistence_id = 'subscription-large'"));
        var (code, output, _) = await VerifyAsync();
        Assert.Equal(1, code);
        Assert.Matches("Damaged: paused: .*record 4", output);
        Assert.Matches("Damaged: large: .*snapshot", output);
        Assert.Matches("Damaged: tokens: .*key .* is missing", output);
        Assert.False(Directory.Exists(keys));
    }

    [Theory]
    [InlineData(null, "does not exist")]
    [InlineData("", "table journal")]
    [InlineData("This text is not a database.", "not a SQLite database")]
    [InlineData(null, "Retention", "--Webhook:Persistence:Retention=soon")]
    public async Task The_command_exits_with_2_and_creates_nothing_if_it_cannot_check(string? content, string reason, params string[] settings)
    {
        if (content is not null)
        {
            await File.WriteAllTextAsync(_folder.File, content);
        }

        var before = Files();
        var (code, _, error) = await VerifyAsync(settings);
        Assert.Equal(2, code);
        Assert.Contains(reason, error, StringComparison.Ordinal);
        Assert.Equal(before, Files());
    }

    private Task<(int Code, string Output, string Error)> VerifyAsync(params string[] settings) =>
        CommandRunner.RunAsync(["database", "verify", $"--Webhook:Persistence:ConnectionString=Data Source={_folder.File}", .. settings]);

    private List<string> Files() =>
    [
        .. Directory.GetFileSystemEntries(_folder.Path, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal)
            .Select(path => File.Exists(path) ? $"{path} {Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(path)))}" : path),
    ];
}
