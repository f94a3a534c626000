namespace PeerPigeon.WebRtc;

/// <summary>The error text for a refused TURN allocation, which follows the server's name, and how to recover.</summary>
internal readonly record struct TurnRefusal(string Reason, TurnRemedy Remedy)
{
    /// <summary>The meaning of an error response to an Allocate request (RFC 8656 §7.4).</summary>
    /// <param name="username">The user name of the request.</param>
    /// <param name="alternate">The server that was named instead; port 0 if none was.</param>
    public static TurnRefusal Of(int code, string username, UdpAddress alternate) => code switch
    {
        StunError.TryAlternate when alternate.Port != 0 => new(
            $"is overloaded and redirects to {alternate} (300), which cannot be used either; configure another one",
            TurnRemedy.AnotherServer),
        StunError.TryAlternate => new("is overloaded and names no other server (300); configure another one", TurnRemedy.RetryWithBackoff),
        StunError.Forbidden => new("forbids allocations for this client (403); check its access rules", TurnRemedy.RetryWithBackoff),
        StunError.AllocationMismatch => new(
            "still holds an allocation of this port for another user (437); use another local port or wait ten minutes",
            TurnRemedy.AnotherPort),
        StunError.AllocationQuotaReached => new(
            $"user \"{username}\" has reached the allocation quota (486); close some or raise the server's user-quota",
            TurnRemedy.WaitForCapacity),
        StunError.InsufficientCapacity => new("has no more relay ports (508); use another server or widen its port range", TurnRemedy.WaitForCapacity),
        _ => new($"refused an allocation with error {code}", TurnRemedy.RetryWithBackoff),
    };
}
