using Failover.Core.Store;

namespace Failover.Node.Tests.Http;

public sealed class BackupTests : HttpTests
{
    [Fact]
    public async Task Each_partition_is_exported_by_its_own_clock()
    {
        const long second = TimeSpan.TicksPerSecond;
        Service.Partitions =
        [
            new() { Time = 5 * second, WallOffset = 95 * second },
            new() { Time = second, WallOffset = 99 * second },
        ];
        Service.Partitions[0].Set(new Item("expired", new(DataType.Json, "1"), 1, 3 * second));
        Service.Partitions[0].Set(new Item("b", new(DataType.String, "x"), 2, 6 * second));
        Service.Partitions[1].Set(new Item("a", new(DataType.Json, "1"), 1, 3 * second));

        var lines = (await Body("/state/export?linked=true")).Split('\n');

        Assert.StartsWith("""{"key":"a","value":1,"version":1,"ttl":2,"expiresAt":102000,""", lines[0]);
        Assert.Equal(
            ["""{"key":"b","value":"x","version":2,"type":"string","ttl":1,"expiresAt":101000}""", ""],
            lines[1..]
        );
        Assert.Equal("""{"key":"b","value":"x","version":2,"ttl":1}""", (await Body("/state/export")).Split('\n')[1]);
    }

    [Theory]
    [InlineData(4, """{"key":"a","value":1,"version":1}""")]
    [InlineData(5, """{"key":"a","value":1,"version":1,"first":true,"crc":2789796368}""")]
    public async Task A_backup_has_checksums_once_the_formation_cannot_roll_back(int level, string line)
    {
        Service.Current = Service.Current with { Level = level };
        Service.Put("a", "1");

        Assert.Equal(line + "\n", await Body("/state/export?linked=true"));
    }

    [Fact]
    public async Task An_upload_in_parts_waits_until_all_nodes_are_upgraded()
    {
        Service.Current = Service.Current with { Level = 4 };
        var part = Json("""{"key":"a","value":["x"],"type":"list","part":1}""");

        await IsProblem(
            await Send(HttpMethod.Post, $"/state/import/part?upload={Guid.NewGuid()}", part),
            409,
            "conflict"
        );

        Assert.Null(Service.LastCommand);
    }

    [Theory]
    [InlineData("null")]
    [InlineData("""{"key":"k","value":1,"crc":7}""")]
    [InlineData("""{"key":"k"}""")]
    [InlineData("""{"key":"k","value":1,"type":"tree"}""")]
    [InlineData("""{"key":"k","value":[],"type":"hash"}""")]
    [InlineData("""{"key":"k","value":{},"type":"hash"}""")]
    [InlineData("""{"key":"k","value":"\ud800","type":"string"}""")]
    [InlineData("""{"key":"k","value":1,"part":2}""")]
    [InlineData("""{"key":"k","value":1,"expiresAt":0}""")]
    public async Task One_invalid_line_refuses_the_whole_import(string line)
    {
        await IsProblem(
            await Send(HttpMethod.Post, "/state/import", Json("""{"key":"a","value":1}""" + line)),
            400,
            "invalid-json"
        );

        Assert.Null(Service.LastCommand);
    }
}
