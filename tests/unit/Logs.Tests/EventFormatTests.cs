using System.Text;
using Failover.Logs.Gateway;
using Microsoft.AspNetCore.Http;

namespace Failover.Logs.Tests;

public sealed class EventFormatTests
{
    [Theory]
    [InlineData("2026-03-04T10:15:00Z")]
    [InlineData("2026-03-04 10:15:00Z")]
    [InlineData("2026-03-04T10:15:00+0000")]
    [InlineData("2026-03-04 11:15:00.000 +0100")]
    public async Task Common_timestamps_are_accepted(string timestamp) =>
        Assert.Equal(
            new DateTimeOffset(2026, 3, 4, 10, 15, 0, TimeSpan.Zero),
            (await Read($"\"timestamp\":\"{timestamp}\"")).Timestamp
        );

    [Fact]
    public async Task Another_timestamp_is_refused_with_an_example()
    {
        var refusal = await Assert.ThrowsAsync<BadHttpRequestException>(() => Read("\"timestamp\":\"03/04/2026\""));

        Assert.Contains("such as 2026-03-04T10:15:00Z", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Further_fields_are_kept_in_the_message() =>
        Assert.Equal("""paid {"user":"Zoë","tags":[1]}""", (await Read("\"user\":\"Zoë\",\"tags\":[1]")).Message);

    [Theory]
    [InlineData("problem")]
    [InlineData("extra")]
    public async Task A_field_is_kept_although_the_event_type_has_a_member_of_its_name(string name) =>
        Assert.Equal($$"""paid {"{{name}}":"late"}""", (await Read($"\"{name}\":\"late\"")).Message);

    private static async Task<LogEvent> Read(string fields)
    {
        var json = $$"""{"level":"info","source":"shop","message":"paid",{{fields}}}""";
        var context = new DefaultHttpContext { Request = { Body = new MemoryStream(Encoding.UTF8.GetBytes(json)) } };
        return Assert.Single(await EventReader.Read(context.Request, DateTimeOffset.UnixEpoch));
    }
}
