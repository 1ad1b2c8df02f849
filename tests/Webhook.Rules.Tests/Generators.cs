using System.Globalization;
using CsCheck;

namespace Webhook.Tests;

/// <summary>Gives property tests the same cases in every run. The variable <c>TEST_SEED</c> selects other cases.</summary>
internal static class Generators
{
    private static readonly int Seed = ReadSeed();

    /// <summary>
    /// Seeds the <c>Sample</c> that follows on this thread. CsCheck's own seed fixes only the first case, so it serves to repeat
    /// a failure. <c>SampleAsync</c> changes threads, and cannot be seeded.
    /// </summary>
    public static Gen<T> Seeded<T>(this Gen<T> generator)
    {
        Check.Threads = 1;
        PCG.ThreadPCG.State = (ulong)Seed;
        return new SeededGenerator<T>(generator);
    }

    /// <summary>The random numbers for one case of a property test that does not use CsCheck.</summary>
    public static Random CreateRandom(int caseNumber) => new((Seed * 100_003) + caseNumber);

    /// <summary>Names a case of <see cref="CreateRandom"/> in a failure's message, with the variable that repeats it.</summary>
    public static string DescribeCase(int caseNumber) => $"TEST_SEED={Seed}, case {caseNumber}";

    private static int ReadSeed()
    {
        var text = Environment.GetEnvironmentVariable("TEST_SEED");
        if (string.IsNullOrWhiteSpace(text))
        {
            return 0;
        }

        return int.TryParse(text, CultureInfo.InvariantCulture, out var seed)
            ? seed
            : throw new FormatException(
                $"TEST_SEED must be a 32-bit integer, but is \"{text}\". To repeat a failure of CsCheck, set CsCheck_Seed.");
    }

    /// <summary>Each thread has another stream, so a case depends only on the state, which a failure prints.</summary>
    private sealed class SeededGenerator<T>(Gen<T> generator) : Gen<T>
    {
        public override T Generate(PCG pcg, Size? min, out Size size)
        {
            var random = new PCG(stream: 1, seed: pcg.State);
            pcg.State = random.Next64();
            return generator.Generate(random, min, out size);
        }
    }
}
