using static Failover.Linearizability.Access;

namespace Failover.Linearizability.Tests;

public sealed class TransactionTests
{
    [Theory]
    [InlineData(null, null, true)]
    [InlineData("1", "1", true)]
    [InlineData("1", null, false)]
    public void A_read_sees_all_of_a_transaction_or_none(string? a, string? b, bool isValid) =>
        Check(
            isValid,
            During(0, 9, new Write("a", "1"), new Write("b", "1")),
            During(1, 8, new Found("a", a), new Found("b", b))
        );

    [Fact]
    public void An_unanswered_transaction_is_atomic_too() =>
        Check(
            false,
            During(0, null, new Write("a", "1"), new Write("b", "1")),
            During(1, 2, new Found("a", "1")),
            During(3, 4, new Found("b", null))
        );

    [Fact]
    public void Write_skew_is_a_violation() =>
        Check(
            false,
            During(0, 9, new Found("a", null), new Write("b", "1")),
            During(0, 9, new Found("b", null), new Write("a", "2"))
        );

    [Theory]
    [InlineData("1", true)]
    [InlineData("2", false)]
    public void A_script_runs_at_most_once(string count, bool isValid) =>
        Check(isValid, During(0, null, new Increment("n")), During(5, 6, new Found("n", count)));

    [Theory]
    [InlineData(9, null, false)]
    [InlineData(10, null, true)]
    [InlineData(20, "1", true)]
    [InlineData(21, "1", false)]
    public void A_value_expires_within_its_window(long at, string? found, bool isValid) =>
        Check(isValid, During(0, 1, new Write("a", "1", 10, 20)), During(at, at, new Found("a", found)));

    [Fact]
    public void An_expired_value_does_not_return() =>
        Check(
            false,
            During(0, 1, new Write("a", "1", 10, 20)),
            During(11, 12, new Found("a", null)),
            During(13, 14, new Found("a", "1"))
        );

    [Fact]
    public void No_value_expires_inside_a_transaction() =>
        Check(
            false,
            During(0, 1, new Write("a", "1", 10, 20)),
            During(11, 12, new Found("a", "1"), new Found("a", null))
        );

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    public void A_pipeline_keeps_its_order(long second, bool isValid) =>
        Check(
            isValid,
            During(0, 9, new Write("a", "1")) with
            {
                Pipeline = 1,
            },
            During(0, 9, new Found("a", null)) with
            {
                Pipeline = second,
            }
        );

    [Fact]
    public void The_checker_agrees_with_trying_every_order()
    {
        var random = new Random(1);
        var valid = 0;
        for (var i = 0; i < 3_000; i++)
        {
            var history = Enumerable.Range(0, random.Next(2, 6)).Select(_ => Draw(random)).ToArray();
            var isValid = SomeOrderExplains(history, []);
            Check(isValid, history);
            valid += isValid ? 1 : 0;
        }

        Assert.InRange(valid, 300, 2_700);
    }

    private static Operation Draw(Random random)
    {
        var from = random.Next(10);
        return During(from, random.Next(4) == 0 ? null : from + random.Next(8), Next(), Next());

        Access Next()
        {
            var (key, value) = ($"k{random.Next(3)}", random.Next(3) is > 0 and var n ? $"{n}" : null);
            return random.Next(3) == 0 ? new Found(key, value) : new Write(key, value);
        }
    }

    private static bool SomeOrderExplains(Operation[] open, Dictionary<string, string?> before) =>
        open.All(o => o.ReturnedAt is null)
        || open.Where(next => !open.Any(o => o.ReturnedAt < next.InvokedAt))
            .Any(next =>
            {
                var map = new Dictionary<string, string?>(before);
                foreach (var access in next.Accesses)
                {
                    if (access is Write write)
                        map[write.Key] = write.Value;
                    else if (((Found)access).Value != map.GetValueOrDefault(access.Key))
                        return false;
                }

                return SomeOrderExplains([.. open.Where(o => o != next)], map);
            });

    private static Operation During(long from, long? to, params ImmutableArray<Access> accesses) =>
        Operation.Atomic(0, from, to, accesses);

    private static void Check(bool isValid, params Operation[] history) =>
        Assert.Equal(isValid, Checker.FindViolation(history) is null);
}
