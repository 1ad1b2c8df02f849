using Xunit.Abstractions;
using Xunit.Sdk;

namespace Webhook.Tests;

/// <summary>
/// Marks a class in a quick project that also has system tests: methods with <see cref="SystemTestAttribute"/>, and the rows of a
/// theory that name PostgreSQL or MySQL. <c>Webhook.System.Tests</c> links the file, and each project runs only its own part.
/// </summary>
[AttributeUsage(AttributeTargets.Class)]
public sealed class HasSystemTestsAttribute : Attribute;

/// <summary>Marks a test that needs more than the SDK or takes long, in a class with <see cref="HasSystemTestsAttribute"/>.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class SystemTestAttribute : Attribute;

/// <summary>Finds a project's tests, including its part of each class with <see cref="HasSystemTestsAttribute"/>.</summary>
internal sealed class TestDiscoverer(IAssemblyInfo assembly, ISourceInformationProvider sources, IMessageSink diagnostics, bool isSystemProject)
    : XunitTestFrameworkDiscoverer(assembly, sources, diagnostics)
{
    protected override bool FindTestsForMethod(
        ITestMethod testMethod, bool includeSourceInformation, IMessageBus messageBus, ITestFrameworkDiscoveryOptions discoveryOptions)
    {
        var isShared = testMethod.TestClass.Class.GetCustomAttributes(typeof(HasSystemTestsAttribute)).Any();
        using var filter = new Filter(messageBus, test => !isShared || IsSystemTest(test) == isSystemProject);
        return base.FindTestsForMethod(testMethod, includeSourceInformation, filter, discoveryOptions);
    }

    private static bool IsSystemTest(ITestCase test) =>
        test.TestMethod.Method.GetCustomAttributes(typeof(SystemTestAttribute)).Any()
        || (test.TestMethodArguments ?? []).Any(argument => argument is "PostgreSQL" or "PostgreSQL.15" or "MySQL" or "MySql.8.0");

    private sealed class Filter(IMessageBus next, Predicate<ITestCase> isOurs) : IMessageBus
    {
        public bool QueueMessage(IMessageSinkMessage message) =>
            (message is ITestCaseDiscoveryMessage found && !isOurs(found.TestCase)) || next.QueueMessage(message);

        public void Dispose()
        {
            // The discoverer owns the next bus.
        }
    }
}
