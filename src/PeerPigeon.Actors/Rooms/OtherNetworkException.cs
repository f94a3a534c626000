using System.ComponentModel.DataAnnotations;

namespace PeerPigeon.Actors.Rooms;

/// <summary>The options select another network than the one that the state directory has pinned.</summary>
internal sealed class OtherNetworkException() : ValidationException("the options select another network than the one in the room's state directory");
