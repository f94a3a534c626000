using System.Collections.Immutable;
using System.Security.Cryptography;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;

namespace PeerPigeon.AspNetCore;

/// <summary>Converts the events of one mesh to JSON lines, for standard output and Server-Sent Events.</summary>
internal sealed class MeshEventLines : IDisposable
{
    private readonly IPeerPigeonMesh _mesh;
    private readonly TimeProvider _time;
    private readonly StatusThrottle _status;
    private ImmutableArray<Action<string>> _subscribers = [];

    public MeshEventLines(IPeerPigeonMesh mesh, TimeProvider time)
    {
        _mesh = mesh;
        _time = time;
        _status = new(time, () => StatusBody.ForEvent(mesh.GetStatus()), status => Emit("status", ("status", status)));
        mesh.StatusChanged += OnStatus;
        mesh.MessageReceived += OnMessage;
        mesh.BinaryReceived += OnBinary;
        (mesh as PeerPigeonMesh)?.StreamRead += OnStream;
        mesh.PeerConnected += OnConnected;
        mesh.PeerDisconnected += OnDisconnected;
        mesh.MemberJoined += OnMemberJoined;
        mesh.MemberLeft += OnMemberLeft;
        mesh.MessagesMissed += OnMissed;
    }

    /// <summary>
    /// Passes every later line, without a line break, to <paramref name="subscriber"/>. It may block, which slows down the mesh's reading.
    /// </summary>
    public void Add(Action<string> subscriber) =>
        ImmutableInterlocked.Update(ref _subscribers, static (subscribers, one) => subscribers.Add(one), subscriber);

    /// <summary>Removes a subscriber.</summary>
    public void Remove(Action<string> subscriber) =>
        ImmutableInterlocked.Update(ref _subscribers, static (subscribers, one) => subscribers.Remove(one), subscriber);

    /// <summary>The line of an event about this mesh that the mesh itself does not raise.</summary>
    public string Of(string name, params ReadOnlySpan<(string Name, JToken? Value)> fields) => EventLine.Of(_time, name, _mesh.PeerId, fields);

    /// <summary>Emits such a line.</summary>
    public void Emit(string name, params ReadOnlySpan<(string Name, JToken? Value)> fields)
    {
        if (_subscribers.IsEmpty)
            return;
        string line = Of(name, fields);
        foreach (Action<string> subscriber in _subscribers)
            subscriber(line);
    }

    public void Dispose()
    {
        _mesh.StatusChanged -= OnStatus;
        _mesh.MessageReceived -= OnMessage;
        _mesh.BinaryReceived -= OnBinary;
        (_mesh as PeerPigeonMesh)?.StreamRead -= OnStream;
        _mesh.PeerConnected -= OnConnected;
        _mesh.PeerDisconnected -= OnDisconnected;
        _mesh.MemberJoined -= OnMemberJoined;
        _mesh.MemberLeft -= OnMemberLeft;
        _mesh.MessagesMissed -= OnMissed;
        _status.Flush();
        _status.Dispose();
    }

    private void OnStatus(object? sender, MeshStatusChanged change)
    {
        if (change.Change == MeshStatusChange.Network)
        {
            Emit(
                "network",
                ("networkName", change.Status.NetworkName.Value),
                ("originalNetworkName", change.Status.OriginalNetworkName.Value),
                ("fallbackMode", change.Status.IsInFallbackMode),
                ("message", change.Message));
        }
        else if (change.Change == MeshStatusChange.Error)
        {
            Emit("error", ("code", change.ErrorCode ?? MeshErrors.Internal), ("message", change.Message));
        }

        _status.Changed();
    }

    private void OnMessage(object? sender, MeshMessage message)
    {
        (string, JToken?)[] fields =
        [
            ("from", message.From.ToString()),
            ("content", message.Json.Raw),
            ("networkName", message.NetworkName.Value),
            ("messageId", message.MessageId),
            ("hops", message.Hops),
            ("direct", message.Direct),
            ("encrypted", message.Encrypted),
            ("verified", message.Verified),
        ];
        if (_mesh.SenderOf(message) is { } name)
            fields = [.. fields, ("fromName", name)];
        Emit("message", message.Bridged is { } bridged ? [.. fields, ("bridged", EventFields.Of(bridged))] : fields);
    }

    private void OnBinary(object? sender, MeshBinary binary) => Emit(
        "binary",
        ("from", binary.From.ToString()),
        ("size", binary.Data.Length),
        ("sha256", Convert.ToHexStringLower(SHA256.HashData(binary.Data.Span))));

    private void OnStream(StreamOutcome read)
    {
        if (read.Error is { } error)
        {
            Emit("error", ("code", error.Code), ("message", error.Message));
            return;
        }

        Emit(
            "stream",
            ("from", read.Stream.From.ToString()),
            ("streamId", read.Stream.Id),
            ("fileName", read.Stream.FileName),
            ("size", read.Size),
            ("sha256", read.Sha256));
    }

    private void OnMemberJoined(object? sender, MemberJoined joined) => Emit(
        "member-joined", ("peerId", joined.Member.PeerId.ToString()), ("networkName", joined.Member.NetworkName.Value),
        ("verified", joined.Member.Verified), ("name", joined.Member.Name), ("tags", EventFields.Of(joined.Member.Tags)),
        ("nodeType", joined.Member.NodeType.ToText()));

    private void OnMemberLeft(object? sender, MemberLeft left) =>
        Emit("member-left", ("peerId", left.PeerId.ToString()), ("networkName", left.NetworkName.Value), ("name", left.Name));

    private void OnMissed(object? sender, MessagesMissed missed) =>
        Emit("messages-missed", ("origin", missed.Origin.ToString()), ("networkName", missed.NetworkName.Value), ("count", missed.Count));

    private void OnConnected(object? sender, PeerLinked peer)
    {
        Emit("peer-connected", ("peerId", peer.PeerId.ToString()), ("networkName", peer.NetworkName.Value), ("link", peer.Link));
        _status.Changed();
    }

    private void OnDisconnected(object? sender, PeerUnlinked peer)
    {
        Emit(
            "peer-disconnected",
            ("peerId", peer.PeerId.ToString()),
            ("networkName", peer.NetworkName.Value),
            ("link", peer.Link),
            ("reason", peer.Reason));
        _status.Changed();
    }
}
