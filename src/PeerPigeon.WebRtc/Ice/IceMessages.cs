using System.Diagnostics;

namespace PeerPigeon.WebRtc;

/// <summary>A pending STUN response to a remote connectivity check.</summary>
/// <param name="Path">Where the check came from, and the answer goes.</param>
/// <param name="Transaction">The check's transaction id.</param>
/// <param name="Local">Our credentials that the check named.</param>
/// <param name="Error">0 for success.</param>
/// <param name="Unknown">The attribute that was not understood.</param>
internal readonly record struct IceResponse(IcePath Path, StunTransaction Transaction, IceCredentials Local, int Error, ushort Unknown)
{
    /// <summary>Whether it answers an <see cref="IceKeepAlive"/> request.</summary>
    public bool IsKeepAlive { get; init; }
}

/// <summary>Writes ICE connectivity checks and their responses (RFC 8445 §7).</summary>
internal static class IceMessages
{
    private const string Software = "PeerPigeon";

    /// <summary>Writes a check.</summary>
    /// <param name="datagram">At least <see cref="IceAgent.MaxDatagram"/> bytes.</param>
    /// <param name="session">The local and remote credentials.</param>
    /// <param name="useCandidate">Whether it nominates the pair.</param>
    /// <param name="priority">The priority of the peer-reflexive candidate that the remote peer may learn from it.</param>
    /// <returns>Its length.</returns>
    public static int WriteCheck(
        Span<byte> datagram, ReadOnlySpan<byte> transaction, IceSession session, IceRole role, bool useCandidate, uint priority)
    {
        var writer = new StunWriter(datagram, StunMethod.Binding, StunClass.Request, transaction);
        writer.Username(session.Remote.Ufrag, session.Local.Ufrag);
        writer.UInt64(role.IsControlling ? StunAttribute.IceControlling : StunAttribute.IceControlled, role.TieBreaker);
        if (useCandidate)
            writer.Flag(StunAttribute.UseCandidate);
        writer.UInt32(StunAttribute.Priority, priority);
        writer.Integrity(session.Remote.Key);
        writer.Fingerprint();
        return writer.Length;
    }

    /// <summary>Writes a request or response of <see cref="IceKeepAlive"/>, signed with the responder's credentials.</summary>
    /// <returns>Its length.</returns>
    public static int WriteKeepAlive(Span<byte> datagram, StunClass kind, ReadOnlySpan<byte> transaction, IceCredentials responder)
    {
        var writer = new StunWriter(datagram, StunMethod.Binding, kind, transaction);
        writer.Integrity(responder.Key);
        return writer.Length;
    }

    /// <summary>Writes an answer.</summary>
    /// <returns>Its length.</returns>
    public static int WriteResponse(Span<byte> datagram, in IceResponse answer)
    {
        Span<byte> id = stackalloc byte[Stun.TransactionBytes];
        answer.Transaction.CopyTo(id);
        if (answer.IsKeepAlive)
            return WriteKeepAlive(datagram, StunClass.Success, id, answer.Local);
        var writer = new StunWriter(datagram, StunMethod.Binding, answer.Error == 0 ? StunClass.Success : StunClass.Error, id);
        switch (answer.Error)
        {
            case 0:
                writer.XorAddress(StunAttribute.XorMappedAddress, answer.Path.Remote);
                break;
            case StunError.RoleConflict:
                writer.Error(answer.Error, "Role Conflict");
                break;
            case StunError.UnknownAttribute:
                writer.Error(answer.Error, "Unknown Attribute");
                writer.Unknown([answer.Unknown]);
                break;
            default:
                throw new UnreachableException($"unexpected STUN error {answer.Error}");
        }

        writer.Text(StunAttribute.Software, Software);
        writer.Integrity(answer.Local.Key);
        writer.Fingerprint();
        return writer.Length;
    }
}
