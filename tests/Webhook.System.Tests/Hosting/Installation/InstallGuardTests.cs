using Webhook.Harness.Databases;

namespace Webhook.Tests.Hosting;

/// <summary>The install script's checks against losing data. <c>tests/systemd</c> runs the whole script.</summary>
[Trait("Category", "Gate")]
public sealed class InstallGuardTests : IDisposable
{
    private const string Proceeds = "The script proceeds.";

    /// <summary>
    /// Runs one of the script's functions up to its first change. All functions but the checks do nothing, and the script finds
    /// no program that could change this machine.
    /// </summary>
    private const string Harness = $$"""
        script=$1 step=$2 folder=$3 response=$4
        source <(grep -v '^main "' "$script")
        for name in $(compgen -A function); do
          [[ $name =~ ^($step|.*_to_stop|check_no_data_in|check_settings|fail|fail_with_report)$ ]] || eval "$name() { :; }"
        done

        report=/dev/null archive=$folder program=$folder previous=$folder rolled_back=$folder
        grep=$(command -v grep) find=$(command -v find)
        PATH=$folder
        grep() { "$grep" "$@"; }
        find() { "$find" "$@"; }
        mountpoint() { false; }
        sleep() { SECONDS=$((SECONDS + 60)); }
        is_ready() { health=$response && [[ $health == Healthy ]]; }
        run_as() { [[ ! -e $folder/refused ]]; }
        journalctl() { :; }
        cat() { :; }
        rm() { exit 0; }
        cp() { exit 0; }

        ("$step" "$staging") 2>&1 && echo '{{Proceeds}}'
        exit 0
        """;

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("prepare_node")]
    [InlineData("roll_back")]
    [InlineData("uninstall")]
    public async Task Member_that_cannot_write_is_not_stopped(string step)
    {
        Assert.Contains(Proceeds, await RunAsync(step, "Healthy"), StringComparison.Ordinal);

        var output = await RunAsync(step, "Unhealthy\nWrites have stopped, because this node cannot write its heartbeat.");

        Assert.Contains("only copy", output, StringComparison.Ordinal);
        Assert.DoesNotContain(Proceeds, output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("stage_archive", "webhook.db")]
    [InlineData("roll_back", "keys")]
    [InlineData("uninstall", "secrets.pfx")]
    public async Task Program_folder_with_data_is_not_replaced_or_deleted(string step, string file)
    {
        Assert.Contains(Proceeds, await RunAsync(step, "Healthy"), StringComparison.Ordinal);
        await File.WriteAllTextAsync(Path.Combine(_folder.Path, file), "");

        var output = await RunAsync(step, "Healthy");

        Assert.Contains(file, output, StringComparison.Ordinal);
        Assert.DoesNotContain(Proceeds, output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("prepare_node")]
    [InlineData("roll_back")]
    public async Task Node_is_not_stopped_if_the_incoming_version_refuses_its_settings(string step)
    {
        await File.WriteAllTextAsync(Path.Combine(_folder.Path, "refused"), "");

        var output = await RunAsync(step, "Healthy");

        Assert.Contains("settings check failed", output, StringComparison.Ordinal);
        Assert.DoesNotContain(Proceeds, output, StringComparison.Ordinal);
    }

    private Task<string> RunAsync(string step, string health) =>
        ToolRun.OfAsync("bash", "-c", Harness, "bash", Repository.PathOf("packaging", "install"), step, _folder.Path, health);
}
