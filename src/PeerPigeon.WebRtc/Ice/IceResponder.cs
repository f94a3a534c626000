using System.Text;

namespace PeerPigeon.WebRtc;

/// <summary>The outcome of processing an incoming STUN Binding request.</summary>
internal enum IceRequestResult
{
    /// <summary>The request is invalid or not for this agent; no response is sent.</summary>
    Invalid,

    /// <summary>The request is only answered with an error.</summary>
    Answered,

    /// <summary>The request uses the local credentials from before the restart.</summary>
    Former,

    /// <summary>The request is a check.</summary>
    Check,

    /// <summary>The request is a check with a role conflict, and this agent must switch roles.</summary>
    CheckWithRoleConflict,
}

/// <summary>A valid incoming connectivity check.</summary>
/// <param name="RemoteUfrag">The sender's username fragment.</param>
/// <param name="Priority">The priority of the peer-reflexive candidate that it may reveal.</param>
/// <param name="UseCandidate">Whether it nominates the pair.</param>
internal readonly record struct IceCheck(IcePath Path, string RemoteUfrag, uint Priority, bool UseCandidate);

/// <summary>Validates and answers incoming connectivity checks (RFC 8445 §7.3). It buffers those that arrive before the remote description.</summary>
internal sealed class IceResponder(IceOptions options, IceRole role, IceCounters counters, IceCredentials local)
{
    private readonly Queue<IceResponse> _answers = new();
    private readonly List<IceCheck> _early = [];
    private IceCredentials? _former;

    /// <summary>Our credentials.</summary>
    public IceCredentials Local { get; private set; } = local;

    public bool HasAnswers => _answers.Count > 0;

    /// <summary>Takes a request, and queues the answer.</summary>
    /// <param name="remote">The remote credentials; null before they are known.</param>
    /// <param name="check">The check, if it is one.</param>
    public IceRequestResult HandleRequest(IcePath from, in StunReader message, IceCredentials? remote, out IceCheck check)
    {
        check = default;
        if (!message.TryGet(StunAttribute.Username, out var name) || FindCredentials(name) is not { } addressee
            || !message.IsSignedWith(addressee.Key))
            return IceRequestResult.Invalid;
        var sender = name[(addressee.Ufrag.Length + 1)..];
        if (addressee == Local && remote is not null && !sender.SequenceEqual(remote.UfragBytes))
            return IceRequestResult.Invalid;

        Span<ushort> unknown = stackalloc ushort[1];
        if (message.FindUnknown(unknown) > 0)
            return Answer(from, message, addressee, IceRequestResult.Answered, StunError.UnknownAttribute, unknown[0]);
        if (addressee != Local)
            return Answer(from, message, addressee, IceRequestResult.Former);
        bool hasRoleConflict = role.IsClaimedBy(message, out bool weYield);
        if (hasRoleConflict && !weYield)
            return Answer(from, message, addressee, IceRequestResult.Answered, StunError.RoleConflict);
        message.TryGetUInt32(StunAttribute.Priority, out uint priority);
        check = new(from, remote?.Ufrag ?? Encoding.ASCII.GetString(sender), priority, message.Has(StunAttribute.UseCandidate));
        return Answer(from, message, addressee, hasRoleConflict ? IceRequestResult.CheckWithRoleConflict : IceRequestResult.Check);
    }

    /// <summary>Takes an <see cref="IceKeepAlive"/> request, and queues the answer.</summary>
    /// <returns>Whether it is authentic.</returns>
    public bool HandleKeepAlive(IcePath from, in StunReader message)
    {
        if (!message.IsSignedWith(Local.Key))
            return false;
        Enqueue(new(from, new(message.Transaction), Local, Error: 0, Unknown: 0) { IsKeepAlive = true });
        return true;
    }

    /// <summary>Keeps a check until the other side's credentials are known.</summary>
    public void BufferEarlyCheck(IceCheck check)
    {
        if (_early.Count < options.MaxPeerReflexive && !_early.Exists(e => e.Path == check.Path && e.UseCandidate == check.UseCandidate))
            _early.Add(check);
    }

    /// <summary>The kept checks of the other side, now that its name is known.</summary>
    public IceCheck[] TakeEarlyChecks(string remoteUfrag)
    {
        IceCheck[] kept = [.. _early.Where(check => check.RemoteUfrag == remoteUfrag)];
        _early.Clear();
        return kept;
    }

    /// <summary>The next answer to send.</summary>
    public bool TryTakeAnswer(out IceResponse answer) => _answers.TryDequeue(out answer);

    /// <summary>Answers to other credentials from now on, and to the old ones until <see cref="ForgetFormer"/>.</summary>
    public void Restart(IceCredentials credentials)
    {
        _former = Local;
        Local = credentials;
        _early.Clear();
    }

    /// <summary>The restart is over: both sides use the new credentials.</summary>
    public void ForgetFormer() => _former = null;

    /// <summary>Drops the answers.</summary>
    public void Stop() => _answers.Clear();

    /// <summary>The set of local credentials that a check is addressed to.</summary>
    private IceCredentials? FindCredentials(ReadOnlySpan<byte> name)
    {
        if (IsFor(name, Local))
            return Local;
        return _former is { } former && IsFor(name, former) ? former : null;

        static bool IsFor(ReadOnlySpan<byte> name, IceCredentials local) =>
            name.Length > local.UfragBytes.Length && name[local.UfragBytes.Length] == ':' && name.StartsWith(local.UfragBytes);
    }

    private IceRequestResult Answer(
        IcePath to, in StunReader request, IceCredentials addressee, IceRequestResult outcome, int error = 0, ushort unknown = 0)
    {
        Enqueue(new(to, new(request.Transaction), addressee, error, unknown));
        return outcome;
    }

    private void Enqueue(IceResponse answer)
    {
        if (_answers.Count < options.MaxPendingAnswers)
            _answers.Enqueue(answer);
        else
            counters.DroppedAnswers++;
    }
}
