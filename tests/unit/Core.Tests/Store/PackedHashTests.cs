using Failover.Core.Store;
using Failover.Core.Store.Hashes;

namespace Failover.Core.Tests.Store;

public sealed class PackedHashTests
{
    [Theory]
    [InlineData("a 7", "a 7 b 2 c 3")]
    [InlineData("c 9 a 7 b 8", "a 7 b 8 c 9")]
    [InlineData("a 77 b 8 c 99", "a 77 b 8 c 99")]
    [InlineData("d 4 d 5 b 8", "a 1 b 8 c 3 d 5")]
    public void Setting_fields_leaves_the_previous_value_unchanged(string pairs, string expected)
    {
        var before = Set(default, "a 1 b 2 c 3");

        var after = Set(before, pairs);

        Assert.Equal(expected, Pairs(after));
        Assert.Equal("a 1 b 2 c 3", Pairs(before));
    }

    private static Value Set(Value hash, string pairs) => DataType.Hash.Edit(hash, HashType.Set, [.. pairs.Split(' ')]);

    private static string Pairs(Value hash) =>
        string.Join(' ', HashType.Fields(hash).Select(field => $"{field.Name} {field.Content}"));
}
