using PeerPigeon.Actors.Messaging;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Sessions;

/// <summary>Limits the number of tunnels of each service, and their receive buffers, for each member and in total. Thread-safe.</summary>
/// <remarks>
/// Each direction has its own budget, so that other members cannot use up what this peer's own connections need. Memory is charged for buffered
/// bytes, so the window of an idle tunnel costs nothing. Credit cannot be withdrawn, so the sum of the windows has a wider limit of its own.
/// </remarks>
internal sealed class TunnelBudget
{
    private const int WindowBytesPerBufferByte = 8;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Dictionary<PeerIdentity, int>> _tunnels = new(Topics.Comparer);
    private readonly Dictionary<string, int> _totals = new(Topics.Comparer);
    private readonly Dictionary<PeerIdentity, (long Windows, long Buffered)> _byMember = [];
    private long _windows, _buffered;
    private int _count;

    public int Count => Volatile.Read(ref _count);

    /// <returns>Null if the tunnel was counted, and otherwise the limit that it exceeds.</returns>
    public string? TryAdd(PeerId member, string service, ServiceSettings limits)
    {
        lock (_gate)
        {
            if (_tunnels.GetValueOrDefault(service)?.GetValueOrDefault(member) >= limits.StreamsPerMember)
                return $"{limits.StreamsPerMember} streams of '{service}' between the two members (services.streams-per-member)";
            if (_totals.GetValueOrDefault(service) >= limits.Streams)
                return $"{limits.Streams} streams of '{service}' in all (services.streams)";
            AddTunnels(member, service, 1);
            return null;
        }
    }

    public void Remove(PeerId member, string service, int windowGrowth)
    {
        lock (_gate)
        {
            AddTunnels(member, service, -1);
            AddBytes(member, -windowGrowth, 0);
        }
    }

    /// <summary>The bytes that a tunnel buffers beyond its initial window have changed by this many.</summary>
    public void OnBuffered(PeerId member, int bytes)
    {
        lock (_gate)
            AddBytes(member, 0, bytes);
    }

    /// <summary>Decides on a tunnel's window.</summary>
    /// <param name="member">The other end.</param>
    /// <param name="growth">What the tunnel would like to add.</param>
    /// <param name="spare">What it could give up now.</param>
    /// <returns>The change of the window, which is negative while the buffers exceed a limit.</returns>
    public int Resize(PeerId member, int growth, int spare, ServiceSettings limits)
    {
        lock (_gate)
        {
            (long windows, long buffered) = _byMember.GetValueOrDefault(member);
            long freeBuffer = Math.Min(limits.BufferBytesPerMember - buffered, limits.BufferBytes - _buffered);
            long freeWindow = Math.Min(
                (WindowBytesPerBufferByte * limits.BufferBytesPerMember) - windows, (WindowBytesPerBufferByte * limits.BufferBytes) - _windows);
            int change = freeBuffer < 0 ? -spare : growth <= Math.Min(freeBuffer, freeWindow) ? growth : 0;
            AddBytes(member, change, 0);
            return change;
        }
    }

    private void AddTunnels(PeerId member, string service, int count)
    {
        if (!_tunnels.TryGetValue(service, out Dictionary<PeerIdentity, int>? members))
        {
            members = [];
            _tunnels[service] = members;
        }

        _count += count;
        _totals[service] = _totals.GetValueOrDefault(service) + count;
        members[member] = members.GetValueOrDefault(member) + count;
        if (members[member] == 0)
            members.Remove(member);
        if (members.Count > 0)
            return;
        _tunnels.Remove(service);
        _totals.Remove(service);
    }

    private void AddBytes(PeerId member, long windows, long buffered)
    {
        (long Windows, long Buffered) before = _byMember.GetValueOrDefault(member);
        (long Windows, long Buffered) after = (before.Windows + windows, before.Buffered + buffered);
        _windows += windows;
        _buffered += buffered;
        if (after == default)
            _byMember.Remove(member);
        else
            _byMember[member] = after;
    }
}
