namespace PeerPigeon.Actors.Links;

/// <summary>The reason for closing a link.</summary>
/// <param name="OnPurpose">Whether either side closed the link deliberately.</param>
/// <param name="LeftNetwork">Whether the remote peer announced that it left the network.</param>
internal readonly record struct LinkEnding(string Reason, bool OnPurpose = false, bool LeftNetwork = false);
