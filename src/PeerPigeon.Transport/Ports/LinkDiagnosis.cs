namespace PeerPigeon.Transport;

/// <summary>The likely cause of a failed handshake and its remedy, for the user.</summary>
internal sealed record LinkDiagnosis(string Cause, string Remedy)
{
    /// <summary>The remote peer never replied to the offer.</summary>
    public static LinkDiagnosis NoAnswer { get; } = new("it did not answer the offer", "check that it still runs and is connected to the hub or the LAN");
}

/// <summary>A handshake that can tell why it failed, or why it has not succeeded so far.</summary>
internal interface IDiagnosableAttempt
{
    LinkDiagnosis Diagnose();
}
