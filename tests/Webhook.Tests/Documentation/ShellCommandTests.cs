using System.Text.RegularExpressions;

namespace Webhook.Tests.Documentation;

/// <summary>Readers paste the manual's commands into zsh on macOS, too.</summary>
public sealed partial class ShellCommandTests
{
    private static readonly string[] FoldersWithReadmes = ["bench", "src", "tests"];

    [Fact]
    public void Each_command_can_be_pasted_into_zsh_and_needs_no_GNU_option()
    {
        var readmes = FoldersWithReadmes
            .SelectMany(folder => Directory.GetFiles(Repository.PathOf(folder), "README.md", SearchOption.AllDirectories))
            .Where(path => !path.Contains("node_modules", StringComparison.Ordinal))
            .Select(path => new Page(Path.GetRelativePath(Repository.Root, path), File.ReadAllText(path)));
        var problems = Manual.Pages.Concat(readmes).SelectMany(page => ProblemsIn(page.Text).Select(line => $"{page.Name}: {line}"));
        Assert.Empty(problems);
    }

    /// <summary>RHEL's sudo does not search <c>/usr/local/bin</c>.</summary>
    [Fact]
    public void Commands_under_sudo_name_the_full_path_of_the_program()
    {
        var texts = Manual.Pages.Select(page => page.Text).Append(Repository.Read("packaging", "install"));
        Assert.Empty(texts.SelectMany(text => SudoWithoutPath().Matches(text)).Select(match => match.Value));
    }

    /// <summary>Without the certificate, a command cannot decrypt any secret, and reports damage.</summary>
    [Fact]
    public void Database_commands_in_a_single_container_get_the_secrets_certificate()
    {
        var commands = Manual.Pages.SelectMany(page => page.Text.Replace("\\\n", "", StringComparison.Ordinal).Split('\n'))
            .Where(line => line.Contains("webhook-actors database", StringComparison.Ordinal)).ToList();

        Assert.NotEmpty(commands);
        Assert.All(commands, command => Assert.Matches("secrets.pfx:ro.*Webhook__Secrets__CertificatePath", command));
    }

    [Theory]
    [InlineData("./test   # the quick tests", true)]
    [InlineData("# It's a comment, isn't it?", true)]
    [InlineData("curl http://127.0.0.1:8080/v1/subscriptions?limit=5", true)]
    [InlineData("sed -i s/a/b/ file", true)]
    [InlineData("since=$(date -d yesterday)", true)]
    [InlineData("echo 'a # b' \"c # d\" $# 'http://a/?b'", false)]
    public void Check_finds_what_would_fail_on_macOS(string command, bool isProblem) =>
        Assert.Equal(isProblem, ProblemsIn($"1. Run:\n\n   ```sh\n   {command}\n   ```\n").Any());

    private static IEnumerable<string> ProblemsIn(string markdown) => ShellBlock().Matches(markdown)
        .SelectMany(block => Quoted().Replace(block.Groups[1].Value, "''").Split('\n'))
        .Where(line => Problem().IsMatch(line));

    [GeneratedRegex("^ *```(?:sh|bash|shell)\n(.*?)^ *```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex ShellBlock();

    [GeneratedRegex("'[^']*'|\"[^\"]*\"")]
    private static partial Regex Quoted();

    [GeneratedRegex(@"sudo[ }](-u \w+ )?(env -C \S+ )?webhook .*")]
    private static partial Regex SudoWithoutPath();

    /// <summary>Interactive zsh passes a comment on as arguments, and fails on a pattern that matches no file.</summary>
    [GeneratedRegex(@"(^|\s)#|https?://\S*[?\[]|\b(sed -i|date (-u )?(-d|--)|base64 -w|readlink -f|stat -c|grep -\w*P|sha256sum|mkdir --)")]
    private static partial Regex Problem();
}
