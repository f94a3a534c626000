using System.Diagnostics.CodeAnalysis;

namespace PeerPigeon.Actors;

[SuppressMessage("Design", "CA1034", Justification = "The name is common, and means nothing without the status.")]
public sealed partial record MeshStatus
{
    /// <summary>Something at a peer that needs an operator.</summary>
    /// <param name="Code">One of the constants of this type. Later versions may add others.</param>
    /// <param name="Detail">What is wrong.</param>
    /// <param name="Remedy">What to do about it.</param>
    public sealed record Problem(string Code, string Detail, string Remedy)
    {
        /// <summary>No hub, or none of the signed ones, has been connected for 30 seconds.</summary>
        public const string NoHub = "no_hub";

        /// <summary>The network has servers, and none has been reachable for 30 seconds, or two servers cannot link.</summary>
        public const string NoServer = "no_server";

        /// <summary>Writes fail, or the disk or the document store is nearly full.</summary>
        public const string Disk = "disk";

        /// <summary>Records or documents nearly fill their share of the memory budget, or a value was lately refused for lack of memory.</summary>
        public const string Memory = "memory";

        /// <summary>A damaged file has lost data.</summary>
        public const string DamagedState = "damaged_state";

        /// <summary>Durable messages have failed, are blocked or held, or fill their quota.</summary>
        public const string Messages = "messages";

        /// <summary>The clock differs from those of most members by two minutes or more.</summary>
        public const string WrongClock = "wrong_clock";

        /// <summary>Two processes use one key.</summary>
        public const string Cloned = "clone";

        /// <summary>The peer is not admitted, its node type contradicts the roster, or an admin has something to repair.</summary>
        /// <remarks>Outside a managed network, it means that a recent call has addressed a role, which selects no member there.</remarks>
        public const string Roster = "roster";

        /// <summary>Members of the private network use a message key that this peer does not have, so it cannot address or read them.</summary>
        public const string OutdatedKey = "outdated_key";

        /// <summary>A peer or hub runs a release before 0.7.0, and is refused.</summary>
        public const string OutdatedVersion = "outdated_version";

        /// <summary>The detail and the remedy.</summary>
        public override string ToString() => $"{Detail}; {Remedy}";
    }
}
