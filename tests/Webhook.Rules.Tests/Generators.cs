using CsCheck;

namespace Webhook.Tests;

internal static class Generators
{
    /// <summary>Generates the same cases in every run. CsCheck's own seed fixes only the first case.</summary>
    public static Gen<T> Seeded<T>(this Gen<T> generator) => new SeededGenerator<T>(generator);

    private sealed class SeededGenerator<T>(Gen<T> generator) : Gen<T>
    {
        private readonly PCG _random = new(stream: 1, seed: 1);
        private readonly Lock _generating = new();

        public override T Generate(PCG pcg, Size? min, out Size size)
        {
            lock (_generating)
            {
                return generator.Generate(_random, min, out size);
            }
        }
    }
}
