namespace PeerPigeon.Protocol.Tests;

/// <summary>The control frames of lazy gossip.</summary>
public sealed class GossipControlTests
{
    private static readonly FrameId One = FrameId.FromText("one"), Two = FrameId.FromText("two");

    private static (LinkControl Control, string Text)[] Written =>
    [
        (new LinkControl.Have([One, Two], [0, 3], [5, 70_000]), $$"""{"type":"pigeon","kind":"have","ids":["{{One}}","{{Two}}"],"hops":[0,3],"ages":[5,70000]}"""),
        (new LinkControl.Want([One], Grafts: false), $$"""{"type":"pigeon","kind":"want","ids":["{{One}}"]}"""),
        (new LinkControl.Want([One, Two], Grafts: true), $$"""{"type":"pigeon","kind":"want","ids":["{{One}}","{{Two}}"],"graft":true}"""),
        (new LinkControl.DontWant([Two]), $$"""{"type":"pigeon","kind":"dont-want","ids":["{{Two}}"]}"""),
        (new LinkControl.Prune(Golden.PeerA), $$"""{"type":"pigeon","kind":"prune","origin":"{{Golden.A}}"}"""),
        (new LinkControl.Graft(Golden.PeerB), $$"""{"type":"pigeon","kind":"graft","origin":"{{Golden.B}}"}"""),
        (new LinkControl.Sync(61_000), """{"type":"pigeon","kind":"sync","here":61000}"""),
        (
            new LinkControl.Sync(900) { Earlier = [new(Golden.PeerA, 4_294_967_301, 2500)] },
            $$"""{"type":"pigeon","kind":"sync","here":900,"earlier":["{{Golden.A}} 4294967301 2500"]}"""
        ),
    ];

    private static (string Text, RejectReason Reason)[] Malformed =>
    [
        ("""{"type":"pigeon","kind":"have","ids":"x"}""", RejectReason.WrongType),
        ("""{"type":"pigeon","kind":"have","ids":[7]}""", RejectReason.BadValue),
        ("""{"type":"pigeon","kind":"have","ids":["message-1"]}""", RejectReason.BadValue),
        ($$"""{"type":"pigeon","kind":"have","ids":["{{One}}"],"hops":[0,1],"ages":[1]}""", RejectReason.BadValue),
        ($$"""{"type":"pigeon","kind":"have","ids":["{{One}}","{{Two}}"],"hops":[0,1],"ages":[1]}""", RejectReason.BadValue),
        ($$"""{"type":"pigeon","kind":"have","ids":["{{One}}"],"hops":[-1],"ages":[1]}""", RejectReason.BadNumber),
        ($$"""{"type":"pigeon","kind":"have","ids":["{{One}}"],"hops":[0],"ages":[2147483648]}""", RejectReason.BadNumber),
        ($$"""{"type":"pigeon","kind":"have","ids":[{{Ids(ProtocolLimits.MaxFrameIds + 1)}}]}""", RejectReason.TooManyMembers),
        ($$"""{"type":"pigeon","kind":"want","ids":[{{Ids(ProtocolLimits.MaxFrameIds + 1)}}]}""", RejectReason.TooManyMembers),
        ($$"""{"type":"pigeon","kind":"dont-want","ids":[{{Ids(ProtocolLimits.MaxFrameIds + 1)}}]}""", RejectReason.TooManyMembers),
        ("""{"type":"pigeon","kind":"prune"}""", RejectReason.MissingMember),
        ("""{"type":"pigeon","kind":"graft","origin":"me"}""", RejectReason.BadPeerId),
        ("""{"type":"pigeon","kind":"sync"}""", RejectReason.MissingMember),
        ("""{"type":"pigeon","kind":"sync","here":-1}""", RejectReason.BadNumber),
        ("""{"type":"pigeon","kind":"sync","here":1,"earlier":["me 1 1"]}""", RejectReason.BadValue),
        ($$"""{"type":"pigeon","kind":"sync","here":1,"earlier":["{{Golden.A}} 1"]}""", RejectReason.BadValue),
        ($$"""{"type":"pigeon","kind":"sync","here":1,"earlier":["{{Golden.A}} 9007199254740992 1"]}""", RejectReason.BadValue),
        ($$"""{"type":"pigeon","kind":"sync","here":1,"earlier":["{{Golden.A}} 1 -1"]}""", RejectReason.BadValue),
        ("""{"type":"pigeon","kind":"taken"}""", RejectReason.MissingMember),
        ("""{"type":"pigeon","kind":"no-way","frame":7}""", RejectReason.WrongType),
    ];

    [Fact]
    public void Control_message_has_the_documented_bytes_and_round_trips() => Assert.All(Written, row =>
    {
        Assert.Equal(row.Text, Golden.Text(row.Control.Encode()));
        Assert.Equal(row.Control.Encode(), Golden.Frame(Golden.Text(row.Control.Encode())).Control?.Encode());
    });

    [Fact]
    public void Malformed_control_frame_is_rejected_with_its_reason() => Assert.All(Malformed, row =>
    {
        Assert.False(DataFrameCodec.TryDecode(Golden.Utf8(row.Text), ProtocolLimits.Default, out DataFrame? frame, out Rejection rejection));

        Assert.Equal(row.Reason, rejection.Reason);
        Assert.Null(frame);
    });

    [Fact]
    public void Maximum_number_of_ids_is_accepted()
    {
        var control = Assert.IsType<LinkControl.Have>(
            Golden.Frame($$"""{"type":"pigeon","kind":"have","ids":[{{Ids(ProtocolLimits.MaxFrameIds)}}]}""").Control);

        Assert.Equal(ProtocolLimits.MaxFrameIds, control.Ids.Distinct().Count());
    }

    [Fact]
    public void Unknown_kind_is_not_an_error() =>
        Assert.Null(Golden.Frame("""{"type":"pigeon","kind":"choke","ids":[7]}""").Control);

    private static string Ids(int count) => string.Join(',', Enumerable.Range(0, count).Select(number => $"\"{FrameId.FromText($"{number}")}\""));
}
