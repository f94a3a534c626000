using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>The services that the exchanges with partners and with older members need from the local peer.</summary>
internal interface ISyncHost
{
    /// <summary>The owners that this peer blocks, as a sorted list of <see cref="OwnerPrefix"/> values.</summary>
    ImmutableArray<ulong> Blocked { get; }

    void Send(PeerId to, DocumentMessage message);

    /// <summary>Adds this peer's synchronization status to an answer, so that the requester can rate it as a source.</summary>
    DocumentMessage Describe(DocumentMessage request, DocumentMessage answer, PeerId requester);

    /// <summary>Stores the entries of a message.</summary>
    IntakeResult Take(PeerId from, DocumentMessage message);

    /// <summary>This peer has fetched every acceptable version that a member had when it sent its first answer.</summary>
    void OnCompared(PeerId member, DocumentMessage firstAnswer);

    /// <summary>A partner has fetched every acceptable version that this peer has announced.</summary>
    void OnIdle(Partner partner);

    /// <param name="member">A member that does not answer.</param>
    /// <param name="isLasting">Whether a search for a new route has not helped either, so that another member should replace it.</param>
    void OnUnreachable(PeerId member, bool isLasting);
}
