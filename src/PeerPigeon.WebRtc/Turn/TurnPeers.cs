using System.Buffers.Binary;

namespace PeerPigeon.WebRtc;

/// <summary>
/// The peers that an allocation relays to and from: their permissions, their channels, and what is sent to them (RFC 8656 §9 to §12).
/// </summary>
/// <param name="requests">Ask the server for permissions and channels.</param>
/// <param name="isStream">Over TCP, where channel data is padded.</param>
/// <param name="random">For transaction ids.</param>
internal sealed class TurnPeers(TurnRequests requests, bool isStream, RandomFill random)
{
    private const long Second = 1_000_000;
    private const long PermissionLifetime = 300 * Second;
    private const long PermissionAhead = 60 * Second;
    private const long ChannelLifetime = 600 * Second;
    private const long ChannelReuseDelay = 300 * Second;
    private const long RefusalPause = 60 * Second;
    private const long SweepInterval = 30 * Second;
    private const ushort FirstChannel = 0x4000;
    private const ushort LastChannel = 0x4FFF;
    private const int ChannelHeader = 4;
    private const int MaxHeldBytes = 1500;

    private readonly Dictionary<UdpAddress, TurnPeer> _peers = [];
    private readonly Dictionary<ushort, TurnPeer> _channels = [];
    private readonly Queue<TurnPeer> _released = new();
    private ushort _nextChannel = FirstChannel;
    private long _sweepAt = Deadline.None;

    public int Count => _peers.Count;

    /// <summary>Datagrams to peers that the server refuses, or that are too many.</summary>
    public long Dropped { get; private set; }

    /// <summary>When <see cref="OnDeadline"/> or <see cref="Poll"/> is due; 0 at once.</summary>
    public long Due => _released.Count > 0 ? 0 : _sweepAt;

    /// <summary>Starts the refresh sweep for a new allocation.</summary>
    public void Begin(long now) => _sweepAt = now + SweepInterval;

    /// <summary>Removes all peers, after the allocation has ended.</summary>
    public void Clear()
    {
        _peers.Clear();
        _channels.Clear();
        _released.Clear();
        _sweepAt = Deadline.None;
    }

    /// <summary>Makes the message that has the server pass <paramref name="data"/> on to <paramref name="address"/>.</summary>
    /// <returns>
    /// Its length. 0: the data waits for the server's permission (the last one does, and comes out of <see cref="Poll"/>) or was dropped.
    /// </returns>
    public int Wrap(long now, UdpAddress address, ReadOnlySpan<byte> data, Span<byte> datagram)
    {
        if (FindOrAdd(address) is not { } peer || peer.RefusedUntil > now)
        {
            Dropped++;
            return 0;
        }

        peer.LastUsed = now;
        if (peer.BoundUntil > now)
            return WriteChannelData(peer.Channel, data, datagram);
        if (peer.PermittedUntil <= now)
        {
            Hold(peer, data);
            requests.AddOnce(now, StunMethod.CreatePermission, peer);
            return 0;
        }

        // Bind a channel only for peers that get application data, not just ICE checks.
        if (!Stun.LooksLikeStun(data) && peer.ChannelRefusedUntil <= now && (peer.Channel != 0 || TryTakeChannel(peer)))
            requests.AddOnce(now, StunMethod.ChannelBind, peer);
        return WriteIndication(address, data, datagram);
    }

    /// <summary>Extracts the relayed data from a message of the server.</summary>
    /// <returns>False: it carries none.</returns>
    public bool TryUnwrap(Span<byte> datagram, out UdpAddress peer, out Span<byte> data)
    {
        peer = default;
        data = default;
        if (datagram.Length < ChannelHeader)
            return false;
        if (datagram[0] is >= 0x40 and <= 0x4F)
        {
            int length = BinaryPrimitives.ReadUInt16BigEndian(datagram[2..]);
            if (length > datagram.Length - ChannelHeader || !_channels.TryGetValue(BinaryPrimitives.ReadUInt16BigEndian(datagram), out var bound))
                return false;
            peer = bound.Address;
            data = datagram.Slice(ChannelHeader, length);
            return true;
        }

        if (!StunReader.TryParse(datagram, out var message) || message.Class != StunClass.Indication || message.Method != StunMethod.Data
            || !message.TryGetXorAddress(StunAttribute.XorPeerAddress, out peer) || !message.TryGet(StunAttribute.Data, out var value))
            return false;
        if (!value.IsEmpty && ((ReadOnlySpan<byte>)datagram).Overlaps(value, out int offset))
            data = datagram.Slice(offset, value.Length);
        return true;
    }

    /// <summary>Writes a message that waited for a permission.</summary>
    /// <returns>Its length; 0 if none did.</returns>
    public int Poll(Span<byte> datagram)
    {
        if (!_released.TryDequeue(out var peer) || peer.Held is not { } held)
            return 0;
        peer.Held = null;
        return WriteIndication(peer.Address, held, datagram);
    }

    /// <summary>Records that the server installed a permission.</summary>
    public void Permit(long now, TurnPeer peer)
    {
        peer.PermittedUntil = now + PermissionLifetime;
        peer.RefusedUntil = 0;
        if (peer.Held is not null)
            _released.Enqueue(peer);
    }

    /// <summary>Records that the server bound a channel, which also installs a permission.</summary>
    public void Bind(long now, TurnPeer peer)
    {
        peer.BoundUntil = now + ChannelLifetime;
        Permit(now, peer);
    }

    /// <summary>Records that the server refused a peer, or only its channel.</summary>
    public static void Refuse(long now, StunMethod method, TurnPeer peer)
    {
        if (method == StunMethod.ChannelBind && peer.PermittedUntil > now)
        {
            peer.ChannelRefusedUntil = now + RefusalPause;
        }
        else
        {
            peer.Held = null;
            peer.RefusedUntil = now + RefusalPause;
        }

        if (peer.BoundUntil < now)
            peer.BoundUntil = 0;
    }

    /// <summary>Refreshes the permissions and channels of active peers, and drops the others.</summary>
    public void OnDeadline(long now)
    {
        if (now < _sweepAt)
            return;
        _sweepAt = now + SweepInterval;
        foreach (var peer in _peers.Values.ToArray())
        {
            bool isUsed = now - peer.LastUsed < PermissionLifetime;
            if (isUsed && peer.BoundUntil > 0 && peer.BoundUntil - now < ChannelLifetime / 2)
                requests.AddOnce(now, StunMethod.ChannelBind, peer);
            else if (isUsed && peer.PermittedUntil > 0 && peer.PermittedUntil - now < PermissionAhead)
                requests.AddOnce(now, StunMethod.CreatePermission, peer);
            if (!isUsed && peer.PermittedUntil < now && peer.RefusedUntil < now && peer.BoundUntil + ChannelReuseDelay < now)
            {
                _peers.Remove(peer.Address);
                _channels.Remove(peer.Channel);
            }
        }
    }

    private TurnPeer? FindOrAdd(UdpAddress address)
    {
        if (_peers.TryGetValue(address, out var peer))
            return peer;
        if (_peers.Count >= TurnClient.MaxPeers)
            return null;
        peer = new(address);
        _peers.Add(address, peer);
        return peer;
    }

    private void Hold(TurnPeer peer, ReadOnlySpan<byte> data)
    {
        if (data.Length <= MaxHeldBytes)
            peer.Held = data.ToArray();
        else
            Dropped++;
    }

    private bool TryTakeChannel(TurnPeer peer)
    {
        if (_channels.Count > LastChannel - FirstChannel)
            return false;
        while (_channels.ContainsKey(_nextChannel))
            _nextChannel = _nextChannel == LastChannel ? FirstChannel : (ushort)(_nextChannel + 1);
        peer.Channel = _nextChannel;
        _channels.Add(_nextChannel, peer);
        return true;
    }

    private int WriteChannelData(ushort channel, ReadOnlySpan<byte> data, Span<byte> datagram)
    {
        BinaryPrimitives.WriteUInt16BigEndian(datagram, channel);
        BinaryPrimitives.WriteUInt16BigEndian(datagram[2..], (ushort)data.Length);
        data.CopyTo(datagram[ChannelHeader..]);
        if (!isStream)
            return ChannelHeader + data.Length;
        int padded = Stun.Padded(data.Length);
        datagram.Slice(ChannelHeader + data.Length, padded - data.Length).Clear();
        return ChannelHeader + padded;
    }

    private int WriteIndication(UdpAddress peer, ReadOnlySpan<byte> data, Span<byte> datagram)
    {
        Span<byte> id = stackalloc byte[Stun.TransactionBytes];
        random(id);
        var writer = new StunWriter(datagram, StunMethod.Send, StunClass.Indication, id);
        writer.XorAddress(StunAttribute.XorPeerAddress, peer);
        writer.Bytes(StunAttribute.Data, data);
        return writer.Length;
    }
}
