using System.Buffers;
using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>A message to every member. It has the only body, and each addressee has a <i>part</i> that refers to it.</summary>
/// <remarks>
/// A part is a message with its own id, order and outcome. Its body is sealed for its addressee whenever it is sent. A fan-out without listed
/// parts is also the record of a finished event that has left the <see cref="WorkLog"/>.
/// </remarks>
/// <param name="id">The id that the sender's application and all addressees see.</param>
/// <param name="to">The selection, as a work queue.</param>
internal sealed class FanOut(long row, DurableId id, To to, string topic) : IArchivable
{
    private const int MaxLabelBytes = 1024;

    /// <summary>The state of a whole is the first of these that any part has.</summary>
    public static readonly QueueState[] Precedence =
        [QueueState.Waiting, QueueState.Dead, QueueState.Rejected, QueueState.Expired, QueueState.Cancelled, QueueState.Handled];

    private readonly int[] _listed = new int[Precedence.Length], _forgotten = new int[Precedence.Length];

    public long Row => row;

    public RowKind Kind => RowKind.FanOut;

    /// <summary>Whether it is an event, or was scheduled. Its parts are guarded with it, because neither can be read without the other.</summary>
    public bool IsGuarded { get; set; }

    public DurableId Id => id;

    DurableId IArchivable.MessageId => id;

    public To To => to;

    public string Topic => topic;

    public required PeerId From { get; init; }

    public ImmutableArray<PeerId> Addressees { get; init; } = [];

    public bool IsEvent => to.IsForSubscribers;

    /// <summary>For an event, the subscribers that have been given a part.</summary>
    public ImmutableArray<string> Subscribers { get; set; } = [];

    /// <summary>For an event: whether it has a further part, for <see cref="To.Subscribers"/>, which stands for those not selected yet.</summary>
    public bool IsOpen { get; set; }

    /// <summary>The number of its parts, including those that are no longer listed.</summary>
    public int PartCount => Addressees.Length + Subscribers.Length + (IsOpen ? 1 : 0);

    /// <summary>The parts that are neither listed nor forgotten, because their rows are lost or have not been loaded yet.</summary>
    public int MissingParts => Math.Max(PartCount - ListedParts - _forgotten.Sum(), 0);

    /// <inheritdoc cref="OutgoingMessage.KeyHash" />
    public UInt128 KeyHash { get; set; }

    /// <summary>The size of its body, as quotas count it.</summary>
    public int Size { get; set; }

    public long EnqueuedAt { get; init; }

    /// <inheritdoc cref="EnqueuedMessage.MayLackAddressees" />
    public bool MayLackAddressees { get; set; }

    /// <summary>When a part last got an outcome.</summary>
    public long FinishedAt { get; set; }

    /// <summary>The listed parts that are neither failed nor spilled. <see cref="OutgoingReader.PartsOf"/> has all.</summary>
    public SortedSet<OutgoingMessage> PartsInMemory { get; } = new(OutgoingMessage.ByMessageId);

    public int ListedParts => _listed.Sum();

    public bool HasForgottenAllParts => _forgotten.Sum() >= PartCount;

    /// <summary>The number of parts that need the body, and of those among them that cannot be evicted.</summary>
    public (int All, int Pinned) Users { get; private set; }

    /// <summary>Whether the disk has refused to store it.</summary>
    public bool IsRefused { get; set; }

    public QueueState State => Array.Find(Precedence, state => CountOf(state) > 0);

    /// <summary>The key for which its body is sealed.</summary>
    public ItemKey Key => new(From, From, id);

    /// <returns>Null if it is malformed.</returns>
    public static FanOut? Read(long row, ref BinaryFieldReader fields)
    {
        DurableId id = DurableId.Read(ref fields);
        string label = fields.ReadText(MaxLabelBytes);
        string topic = fields.ReadText(Topics.MaxBytes);
        ImmutableArray<PeerId>.Builder addressees = ImmutableArray.CreateBuilder<PeerId>();
        for (int left = fields.ReadCount(); left > 0 && !fields.HasFailed; left--)
            addressees.Add(fields.ReadPeer());
        FanOut fanOut = new(row, id, To.ParseGroup(label), topic)
        {
            Addressees = addressees.DrainToImmutable(), From = fields.ReadPeer(), KeyHash = new(fields.ReadFixed(), fields.ReadFixed()),
            Size = fields.ReadCount(), EnqueuedAt = fields.ReadNumber(), FinishedAt = fields.ReadNumber(),
        };
        for (var state = 0; state < Precedence.Length; state++)
            fanOut._forgotten[state] = fields.ReadCount();
        fanOut.MayLackAddressees = !fields.Remaining.IsEmpty && fields.ReadFlag();
        fanOut.IsGuarded = !fields.Remaining.IsEmpty && fields.ReadFlag();
        if (fanOut.IsEvent)
            fanOut.ReadSubscribers(ref fields);
        return fields.HasFailed ? null : fanOut;
    }

    /// <summary>The number of addressees with this state. A part whose row was lost counts as rejected, and never as handled.</summary>
    public int CountOf(QueueState state) => _listed[(int)state] + _forgotten[(int)state] + (state == QueueState.Rejected ? MissingParts : 0);

    public DateTimeOffset LastExpiryOf(IEnumerable<OutgoingMessage> parts) => parts.Select(part => part.ExpiresAt).Append(id.ExpiresAt).Max();

    public void Count(QueueState part, int sign) => _listed[(int)part] += sign;

    public void CountUser(bool isEvictable, int sign) => Users = (Users.All + sign, Users.Pinned + (isEvictable ? 0 : sign));

    /// <summary>Keeps only the outcome of a part that is no longer listed.</summary>
    public void Forget(QueueState part) => _forgotten[(int)part]++;

    public void Write(ArrayBufferWriter<byte> output)
    {
        id.Write(output);
        output.WriteText(to.Label);
        output.WriteText(topic);
        output.WriteNumber(Addressees.Length);
        foreach (PeerId addressee in Addressees)
            output.WritePeer(addressee);
        output.WritePeer(From);
        output.WriteFixed((ulong)(KeyHash >> 64));
        output.WriteFixed((ulong)(KeyHash & ulong.MaxValue));
        output.WriteNumber(Size);
        output.WriteNumber(EnqueuedAt);
        output.WriteNumber(FinishedAt);
        foreach (int count in _forgotten)
            output.WriteNumber(count);
        output.WriteFlag(MayLackAddressees);
        if (IsGuarded)
            output.WriteFlag(true);
        if (IsEvent)
            WriteSubscribers(output);
    }

    private void ReadSubscribers(ref BinaryFieldReader fields)
    {
        IsOpen = fields.ReadFlag();
        for (int left = fields.ReadCount(); left > 0 && !fields.HasFailed; left--)
            Subscribers = Subscribers.Add(fields.ReadText(Registration.MaxNameBytes));
    }

    private void WriteSubscribers(ArrayBufferWriter<byte> output)
    {
        output.WriteFlag(IsOpen);
        output.WriteNumber(Subscribers.Length);
        foreach (string subscriber in Subscribers)
            output.WriteText(subscriber);
    }
}
