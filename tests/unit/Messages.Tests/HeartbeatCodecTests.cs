using System.Buffers.Binary;
using Failover.Core;
using Failover.Core.Voting;
using FsCheck;
using FsCheck.Fluent;
using Google.Protobuf;

namespace Failover.Messages.Tests;

public sealed class HeartbeatCodecTests
{
    [Fact]
    public void Every_frame_arrives_as_it_was_sent() =>
        Prop.ForAll(Arb.From(Frame), frame => Spelled.Identical(frame, HeartbeatCodec.Decode(Body(frame))))
            .Check(Config.QuickThrowOnFailure.WithMaxTest(1_000));

    [Fact]
    public void A_frame_begins_with_the_length_of_the_rest()
    {
        var frame = HeartbeatCodec.Encode(new LeaseResponses(new NodeId("a"), Instant.Zero, []));

        Assert.Equal(frame.Length - HeartbeatCodec.HeaderBytes, BinaryPrimitives.ReadInt32BigEndian(frame));
    }

    [Fact]
    public void A_heartbeat_without_lease_terms_is_refused()
    {
        var report = new NodeReport(new("a"), new(1), null, 0, false, []);
        var frame = Wire.HeartbeatFramePb.Parser.ParseFrom(Body(new Heartbeat(report, Instant.Zero)));
        frame.Heartbeat.Terms = null;

        Assert.Throws<InvalidDataException>(() => HeartbeatCodec.Decode(frame.ToByteArray()));
    }

    [Fact]
    public void A_frame_cut_anywhere_is_read_or_refused_but_nothing_worse_happens() =>
        Prop.ForAll(Arb.From(Frame), frame =>
            {
                var body = Body(frame);
                for (var length = 0; length < body.Length; length++)
                    ReadOrRefused(body[..length]);
            })
            .QuickCheckThrowOnFailure();

    [Fact]
    public void A_frame_with_any_byte_changed_is_read_or_refused_but_nothing_worse_happens() =>
        Prop.ForAll(Arb.From(Frame), Arb.From(Gen.Two(Gen.Choose(0, int.MaxValue))), (frame, change) =>
            {
                var body = Body(frame);
                body[change.Item1 % body.Length] ^= (byte)(1 + (change.Item2 % 255));
                ReadOrRefused(body);
            })
            .Check(Config.QuickThrowOnFailure.WithMaxTest(5_000));

    [Fact]
    public void Any_bytes_are_read_or_refused_but_nothing_worse_happens() =>
        Prop.ForAll(ArbMap.Default.ArbFor<byte[]>(), ReadOrRefused)
            .Check(Config.QuickThrowOnFailure.WithMaxTest(5_000));

    [Theory]
    [InlineData(new byte[0])]
    [InlineData(new byte[] { 0x0A, 0x00 })] // A heartbeat without a report.
    [InlineData(new byte[] { 0x08, 0x01 })] // A field that no frame has.
    public void A_frame_without_what_must_be_in_it_is_refused(byte[] body) =>
        Assert.Throws<InvalidDataException>(() => HeartbeatCodec.Decode(body));

    private static Gen<object> Frame =>
        Gen.OneOf(
            Arbitrary.Heartbeat.Select(h => (object)h),
            Arbitrary.Votes.Select(v => (object)v),
            from node in ArbitraryValues.Node
            from message in ArbitraryRegister.ToRegister
            select (object)new RegisterEnvelope(node, message)
        );

    private static byte[] Body(object frame) => Encoded(frame)[HeartbeatCodec.HeaderBytes..];

    private static byte[] Encoded(object frame) =>
        frame switch
        {
            Heartbeat beat => HeartbeatCodec.Encode(beat),
            LeaseResponses responses => HeartbeatCodec.Encode(responses),
            _ => HeartbeatCodec.Encode((RegisterEnvelope)frame),
        };

    private static void ReadOrRefused(byte[] body)
    {
        try
        {
            HeartbeatCodec.Decode(body);
        }
        catch (InvalidDataException)
        {
            // Refused: that is one of the two right answers.
        }
    }
}
