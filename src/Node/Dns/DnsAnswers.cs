using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using DNS.Protocol;
using DNS.Protocol.ResourceRecords;
using Request = DNS.Protocol.Request;
using Response = DNS.Protocol.Response;

namespace Failover.Node.Dns;

/// <summary>
/// Resolves the primary, the standbys and single nodes: <c>primary.NAME.failover</c>, <c>standby.NAME.failover</c>,
/// <c>NODE.NAME.failover</c>, where NAME is <c>failover.service.name</c>. SRV records are also served with the RFC 2782 prefix
/// <c>_SERVICE._tcp.</c> before these names, for any service name. Consul's spelling, <c>master.NAME.service.consul</c>, works too.
/// </summary>
internal sealed class DnsAnswers(NodeSettings settings, INodeService node)
{
    /// <summary>The UDP payload size that every client accepts.</summary>
    public const int MaxPacket = 512;

    private const int HeaderBytes = 12;

    /// <summary>The records at a name.</summary>
    private enum Place
    {
        /// <summary>An empty non-terminal: no records, but there are names below it.</summary>
        Between,
        Host,
        Service,
    }

    private readonly string[] _zones = [$"{settings.Service.Name}.failover", $"{settings.Service.Name}.service.consul"];

    /// <param name="maxBytes">A larger response is truncated, and the client repeats its query over TCP.</param>
    /// <returns>Null if the packet is not a query, and gets no response.</returns>
    public byte[]? Answer(ReadOnlySpan<byte> packet, int maxBytes = MaxPacket)
    {
        if (EndOfQuestion(packet) is not { } end)
            return null;
        // Drop the sections after the question. Clients list their EDNS options there, and none is needed.
        var question = packet[..end].ToArray();
        question.AsSpan(6, 6).Clear();
        var response = Response.FromRequest(Request.FromArray(question));
        Fill(response, response.Questions[0], maxBytes);
        return response.ToArray();
    }

    private void Fill(Response response, Question question, int maxBytes)
    {
        var name = question.Name.ToString()!;
        if (
            _zones.FirstOrDefault(own => $".{name}".EndsWith($".{own}", StringComparison.OrdinalIgnoreCase))
            is not { } zone
        )
        {
            response.ResponseCode = ResponseCode.Refused;
            return;
        }

        response.AuthorativeServer = true;
        var (label, place) = Split(name[..^zone.Length].TrimEnd('.').ToLowerInvariant());
        var nodes = label.Length > 0 ? Find(label) : [];
        foreach (var record in (nodes ?? []).SelectMany(n => Records(question, n, place, zone)))
        {
            if (response.Size + record.Size > maxBytes)
                response.Truncated = true;
            else
                response.AnswerRecords.Add(record);
        }

        if (label.Length == 0 && question.Type is RecordType.SOA or RecordType.ANY)
            response.AnswerRecords.Add(Authority(zone));
        if (nodes is null)
            response.ResponseCode = ResponseCode.NameError;
        // The SOA record's TTL of 0 disables negative caching.
        if (response.AnswerRecords.Count == 0)
            response.AuthorityRecords.Add(Authority(zone));
    }

    /// <summary>Splits off the SRV prefix. Resolvers that use QNAME minimization first query each suffix of a name.</summary>
    private static (string Label, Place Place) Split(string name)
    {
        const string Tcp = "_tcp.";
        if (name.Length == 0 || name.StartsWith(Tcp, StringComparison.Ordinal))
            return (name.Length == 0 ? "" : name[Tcp.Length..], Place.Between);
        return name.StartsWith('_') && name.IndexOf($".{Tcp}", StringComparison.Ordinal) is > 0 and var at
            ? (name[(at + 1 + Tcp.Length)..], Place.Service)
            : (name, Place.Host);
    }

    private StartOfAuthorityResourceRecord Authority(string zone) =>
        new(
            new Domain(zone),
            new Domain($"{node.Self}.{zone}"),
            new Domain($"hostmaster.{zone}"),
            serial: (uint)node.Current.Version,
            refresh: TimeSpan.Zero,
            retry: TimeSpan.Zero,
            expire: TimeSpan.Zero,
            minTtl: TimeSpan.Zero,
            ttl: TimeSpan.Zero
        );

    /// <returns>Null if there is no such name; empty if nobody has the role now.</returns>
    private IEnumerable<NodeView>? Find(string label)
    {
        var now = node.Current;
        // An application follows partition 0.
        var first = now.Partitions.FirstOrDefault();
        var data = now.Nodes.Where(n => n.Roles.Contains(NodeInfo.DataRole));
        var primary = data.FirstOrDefault(n =>
            n.Node == first?.Primary && (n.Application?.Serving ?? first.Serving)
        )?.Node;
        var named = now.Nodes.Where(n => n.Node.Value.Equals(label, StringComparison.OrdinalIgnoreCase)).ToArray();
        return (label, named) switch
        {
            // A node that is called master keeps its name, which is also the target of its SRV records.
            ("primary", _) or ("master", []) => data.Where(n => n.Node == primary),
            ("standby", _) => data.Where(n =>
                n.Node != primary
                && n is { Reachability: "reachable", Application: null or { Role: "standby", Eligible: true } }
            ),
            (_, []) => null,
            _ => named,
        };
    }

    private IEnumerable<IResourceRecord> Records(Question question, NodeView node, Place place, string zone)
    {
        if (node.Http is not { } http || !IPAddress.TryParse(new Uri(http).Host.Trim('[', ']'), out var address))
            yield break;
        var type = address.AddressFamily == AddressFamily.InterNetwork ? RecordType.A : RecordType.AAAA;
        if (place == Place.Host && (question.Type == type || question.Type == RecordType.ANY))
            yield return new IPAddressResourceRecord(question.Name, address, TimeSpan.Zero);
        if (place != Place.Between && question.Type is RecordType.SRV or RecordType.ANY && settings.Service.Port > 0)
            yield return new ServiceResourceRecord(
                question.Name,
                priority: 0,
                weight: 0,
                (ushort)settings.Service.Port,
                new Domain($"{node.Node}.{zone}"),
                TimeSpan.Zero
            );
    }

    /// <summary>
    /// The end of the packet's only question; null if it has none. Compressed names are rejected, because a pointer could send the parser
    /// into a loop.
    /// </summary>
    private static int? EndOfQuestion(ReadOnlySpan<byte> packet)
    {
        // The flag bits of a response, an opcode other than QUERY, and an error code.
        const int Others = 0b1111_1000_0000_1111;
        const int MaxLabelLength = 63;
        const int MaxNameLength = 255;
        if (
            packet.Length < HeaderBytes
            || (BinaryPrimitives.ReadUInt16BigEndian(packet[2..]) & Others) != 0
            || BinaryPrimitives.ReadUInt16BigEndian(packet[4..]) != 1
        )
            return null;
        var at = HeaderBytes;
        while (at < packet.Length && packet[at] is > 0 and <= MaxLabelLength)
            at += packet[at] + 1;
        var end = at + 1 + 4;
        return end <= packet.Length && packet[at] == 0 && at - HeaderBytes < MaxNameLength ? end : null;
    }
}
