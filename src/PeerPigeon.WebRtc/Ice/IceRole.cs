using System.Buffers.Binary;

namespace PeerPigeon.WebRtc;

/// <summary>The agent's role, controlling or controlled, and the tie-breaker that resolves role conflicts.</summary>
internal sealed class IceRole
{
    private readonly RandomFill _random;

    /// <param name="isControlling">True for the side that offered.</param>
    /// <param name="random">For the tie-breaker.</param>
    public IceRole(bool isControlling, RandomFill random)
    {
        IsControlling = isControlling;
        _random = random;
        DrawTieBreaker();
    }

    public bool IsControlling { get; private set; }

    public ulong TieBreaker { get; private set; }

    /// <summary>Sets the role for an ICE restart.</summary>
    public void Restart(bool isControlling)
    {
        if (IsControlling != isControlling)
            Switch();
    }

    /// <summary>Takes the other role.</summary>
    public void Switch()
    {
        IsControlling = !IsControlling;
        DrawTieBreaker();
    }

    /// <summary>Whether a check claims this agent's role, which is a role conflict (RFC 8445 §7.3.1.1).</summary>
    /// <param name="check">A request of the other side.</param>
    /// <param name="weYield">Whether this agent must switch roles.</param>
    public bool IsClaimedBy(in StunReader check, out bool weYield)
    {
        weYield = false;
        if (!check.TryGetUInt64(IsControlling ? StunAttribute.IceControlling : StunAttribute.IceControlled, out ulong remoteTieBreaker))
            return false;
        weYield = IsControlling ? TieBreaker < remoteTieBreaker : TieBreaker >= remoteTieBreaker;
        return true;
    }

    private void DrawTieBreaker()
    {
        Span<byte> bytes = stackalloc byte[8];
        _random(bytes);
        TieBreaker = BinaryPrimitives.ReadUInt64BigEndian(bytes);
    }
}
