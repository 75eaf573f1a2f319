using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Failover.EndToEnd.Traces;

internal sealed record Span(
    string Name,
    string Trace,
    string Id,
    string Parent,
    long Nanoseconds,
    IReadOnlyDictionary<string, string> Tags
);

/// <summary>Receives spans over OTLP/HTTP. The field numbers are those of <c>trace.proto</c>.</summary>
internal sealed class Collector : IAsyncDisposable
{
    private readonly ConcurrentQueue<Span> _spans = new();
    private readonly WebApplication _server;

    private Collector()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        _server = builder.Build();
        ((IApplicationBuilder)_server).Run(Receive);
    }

    public string Url => _server.Urls.Single();

    public IReadOnlyCollection<Span> Spans => _spans;

    public static async Task<Collector> Start()
    {
        var collector = new Collector();
        await collector._server.StartAsync();
        return collector;
    }

    public async Task<Span> Await(string name, Func<Span, bool> matches)
    {
        await Until(() => Task.FromResult(_spans.Any(s => s.Name == name && matches(s))), $"a span {name} arrives");
        return _spans.First(s => s.Name == name && matches(s));
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    private async Task Receive(HttpContext context)
    {
        using var body = new MemoryStream();
        await context.Request.Body.CopyToAsync(body);
        var spans =
            from resource in Fields(body.ToArray())[1]
            from scope in Fields(resource)[2]
            from span in Fields(scope)[2]
            select Fields(span);
        foreach (var span in spans)
        {
            string Hex(int field) => Convert.ToHexStringLower(span[field].SingleOrDefault([]));
            long Number(int field) => BinaryPrimitives.ReadInt64LittleEndian(span[field].Single());
            var tags = span[9].Select(Fields).ToDictionary(tag => Text(tag[1]), tag => Value(Fields(tag[2].Single())));
            _spans.Enqueue(new(Text(span[5]), Hex(1), Hex(2), Hex(4), Number(8) - Number(7), tags));
        }
    }

    private static string Text(IEnumerable<byte[]> field) => Encoding.UTF8.GetString(field.Single());

    private static string Value(ILookup<int, byte[]> any) =>
        any.Contains(1) ? Text(any[1]) : $"{BitConverter.ToInt64(any[3].Single())}";

    /// <summary>The fields of a protobuf message, by number. A varint comes as eight bytes.</summary>
    private static ILookup<int, byte[]> Fields(byte[] message)
    {
        using var reader = new BinaryReader(new MemoryStream(message));
        List<(int Number, byte[] Value)> fields = [];
        while (reader.BaseStream.Position < message.Length)
        {
            var key = reader.Read7BitEncodedInt();
            var value = (key & 7) switch
            {
                0 => BitConverter.GetBytes(reader.Read7BitEncodedInt64()),
                1 => reader.ReadBytes(8),
                2 => reader.ReadBytes(reader.Read7BitEncodedInt()),
                _ => reader.ReadBytes(4),
            };
            fields.Add((key >> 3, value));
        }

        return fields.ToLookup(field => field.Number, field => field.Value);
    }
}
