using System.Reflection;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Webhook.Tests;

/// <summary>Compiles C# against all that the tests reference.</summary>
internal static class Compiler
{
    /// <summary>Shared, since the compiler keeps what it has read of each.</summary>
    private static readonly MetadataReference[] Libraries =
        [.. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator).Select(file => MetadataReference.CreateFromFile(file))];

    /// <summary>The compiled program; a library where no source has statements at its top.</summary>
    public static Assembly Compile(params string[] sources) => Assembly.Load(Emit(sources));

    /// <summary>Returns the contents of the assembly <c>Compiled.dll</c>.</summary>
    public static byte[] Emit(params string[] sources)
    {
        var trees = sources.Select(source => CSharpSyntaxTree.ParseText(source)).ToList();
        var isProgram = trees.Any(tree => tree.GetCompilationUnitRoot().Members.Any(member => member.IsKind(SyntaxKind.GlobalStatement)));
        var compilation = CSharpCompilation.Create(
            "Compiled",
            trees,
            Libraries,
            new CSharpCompilationOptions(isProgram ? OutputKind.ConsoleApplication : OutputKind.DynamicallyLinkedLibrary));
        using var compiled = new MemoryStream();
        Assert.Empty(compilation.Emit(compiled).Diagnostics.Where(d => d.Severity == DiagnosticSeverity.Error));
        return compiled.ToArray();
    }
}
