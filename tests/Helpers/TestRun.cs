using System.Collections.Concurrent;
using System.Reflection;
using System.Text.RegularExpressions;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace Webhook.Tests;

/// <summary>
/// Stops the servers that tests share. It also leaves out tests that need Linux on another system and, unless <c>CI=true</c>,
/// system tests whose programs are missing.
/// </summary>
public partial class TestRun(IMessageSink diagnostics) : XunitTestFramework(diagnostics)
{
    private static readonly ConcurrentBag<Func<Task>> Shared = [];

    internal static readonly bool IsSystemProject = typeof(TestRun).Assembly.GetName().Name == "Webhook.System.Tests";

    /// <summary>What the first test that asks for it starts, and all tests use until the run ends.</summary>
    public static Lazy<Task<T>> Share<T>(Func<Task<T>> start)
        where T : IAsyncDisposable => new(() =>
        {
            var started = Task.Run(start);
            Shared.Add(async () =>
            {
                await ((Task)started).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (started.IsCompletedSuccessfully)
                {
                    await (await started).DisposeAsync();
                }
            });
            return started;
        });

    /// <inheritdoc />
    protected override ITestFrameworkDiscoverer CreateDiscoverer(IAssemblyInfo assemblyInfo) =>
        new TestDiscoverer(assemblyInfo, SourceInformationProvider, DiagnosticMessageSink, IsSystemProject);

    /// <inheritdoc />
    protected override ITestFrameworkExecutor CreateExecutor(AssemblyName assemblyName) =>
        new Executor(this, assemblyName, SourceInformationProvider, DiagnosticMessageSink);

    protected virtual XunitTestAssemblyRunner CreateRunner(
        ITestAssembly assembly, IEnumerable<IXunitTestCase> cases, IMessageSink results, ITestFrameworkExecutionOptions options) =>
        new(assembly, cases, DiagnosticMessageSink, results, options);

    /// <summary>The program, or the right to use it, that this error says is missing.</summary>
    [GeneratedRegex(
        """
        An error occurred trying to start process '(?<program>[^']+)'|sh: (line )?\d+: (?<program>\S+): (command )?not found|(?<program>[\w./-]+) is missing; install|(?<program>\w+) ended with exit code .*(Operation not permitted|must be superuser)
        """)]
    private static partial Regex Missing();

    private sealed class Executor(TestRun framework, AssemblyName assembly, ISourceInformationProvider sources, IMessageSink diagnostics)
        : XunitTestFrameworkExecutor(assembly, sources, diagnostics)
    {
        protected override ITestFrameworkDiscoverer CreateDiscoverer() => framework.CreateDiscoverer(AssemblyInfo);

        protected override async void RunTestCases(
            IEnumerable<IXunitTestCase> testCases, IMessageSink executionMessageSink, ITestFrameworkExecutionOptions executionOptions)
        {
            using var run = framework.CreateRunner(TestAssembly, testCases, new Results(executionMessageSink), executionOptions);
            await run.RunAsync();
        }
    }

    private sealed class Results(IMessageSink next) : LongLivedMarshalByRefObject, IMessageSink
    {
        private readonly ConcurrentQueue<string> _missing = [];

        public bool OnMessage(IMessageSinkMessage message)
        {
            if (message is ITestFailed unsupported
                && unsupported.Messages.FirstOrDefault(m => m?.StartsWith(Linux.Needed, StringComparison.Ordinal) == true) is { } reason)
            {
                _missing.Enqueue("Linux");
                return next.OnMessage(new TestSkipped(unsupported.Test, reason));
            }

            if (message is ITestFailed failed
                && IsSystemProject
                && Environment.GetEnvironmentVariable("CI") != "true"
                && failed.Messages.Select(m => Missing().Match(m ?? "")).FirstOrDefault(m => m.Success) is { } match)
            {
                var program = Path.GetFileName(match.Groups["program"].Value);
                _missing.Enqueue(program);
                return next.OnMessage(new TestSkipped(failed.Test, $"{program} is missing."));
            }

            if (message is ITestAssemblyFinished)
            {
                // An error here must not keep the run from ending.
                ((IAsyncResult)Task.WhenAll(Shared.Select(end => end()))).AsyncWaitHandle.WaitOne(TimeSpan.FromMinutes(1));
                TempFolder.DeleteRemaining();
                // For ./test, which names them.
                if (Environment.GetEnvironmentVariable("MISSING_PROGRAMS") is { } file)
                {
                    File.AppendAllLines(file, _missing);
                }
            }

            return next.OnMessage(message);
        }
    }
}
