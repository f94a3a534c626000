using System.Diagnostics.CodeAnalysis;

namespace PeerPigeon.Actors;

[SuppressMessage("Design", "CA1034", Justification = "The name is common, and means nothing without the registry.")]
public sealed partial class MeshRegistry
{
    /// <summary>A reason why the open rooms differ from the list of the <see cref="IRoomSource"/>.</summary>
    /// <param name="Room">The name of the room; null if the problem concerns the list.</param>
    /// <param name="Code">One of the constants of this type. Later versions may add others.</param>
    /// <param name="Detail">What is wrong.</param>
    /// <param name="Remedy">What to do about it.</param>
    public sealed record Problem(string? Room, string Code, string Detail, string Remedy)
    {
        /// <summary>The last attempt to read the list has failed. The open rooms stay open.</summary>
        public const string SourceFailed = "source_failed";

        /// <summary>A listed room has failed to open, or has been opening for 30 seconds.</summary>
        public const string NotOpen = "not_open";

        /// <summary>The listed key of an open room is invalid. The room keeps its former one.</summary>
        public const string InvalidKey = "invalid_key";

        /// <summary>The listed key or network name selects another network than the one that the room has used.</summary>
        public const string OtherNetwork = "other_network";

        /// <summary>The detail and the remedy.</summary>
        public override string ToString() => $"{Detail}; {Remedy}";
    }
}
