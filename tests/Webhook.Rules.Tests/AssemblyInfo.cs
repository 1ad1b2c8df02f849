using Xunit.Abstractions;
using Xunit.Sdk;

[assembly: TestFramework("Webhook.Tests.QuickRun", "Webhook.Rules.Tests")]

namespace Webhook.Tests;

/// <summary>Leaves out the tests with <see cref="SystemTestAttribute"/>.</summary>
public sealed class QuickRun(IMessageSink diagnostics) : XunitTestFramework(diagnostics)
{
    protected override ITestFrameworkDiscoverer CreateDiscoverer(IAssemblyInfo assemblyInfo) =>
        new TestDiscoverer(assemblyInfo, SourceInformationProvider, DiagnosticMessageSink, isSystemProject: false);
}
