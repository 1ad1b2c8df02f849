using CsCheck;

namespace Webhook.Tests;

public sealed class GeneratorsTests
{
    [Fact]
    public async Task Every_thread_gets_the_same_distinct_cases()
    {
        var cases = ListCases();

        Assert.Distinct(cases);
        Assert.Equal(cases, await Task.Factory.StartNew(ListCases, TaskCreationOptions.LongRunning));

        static List<Guid> ListCases()
        {
            List<Guid> cases = [];
            Gen.Guid.Seeded().Sample(cases.Add);
            return cases;
        }
    }

    [Fact]
    public void Seed_that_a_failure_prints_repeats_its_case()
    {
        var numbers = Gen.Int[0, 1_000_000];
        var failure = Assert.Throws<CsCheckException>(() => numbers.Seeded().Sample(number => number % 3 != 1));

        List<string> repeated = [];
        numbers.Seeded().Sample(number => repeated.Add($"{number}"), seed: failure.Message.Split('"')[1], iter: 1);

        Assert.Equal([failure.Message.Split('\n')[^1]], repeated);
    }
}
