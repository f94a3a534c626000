namespace PeerPigeon.Actors.Common;

/// <summary>The persistent state of a member of a managed network. Writes block until they are durable.</summary>
internal interface IRosterStore
{
    /// <returns>Null if the peer is in no managed network.</returns>
    string? ReadProfile();

    /// <exception cref="IOException">The disk refuses it.</exception>
    void WriteProfile(string json);

    /// <returns>Null if no removal by the recovery key is waiting.</returns>
    /// <exception cref="InvalidDataException">It is damaged.</exception>
    PendingRecovery? ReadRecovery();

    /// <param name="recovery">Null erases it.</param>
    /// <exception cref="IOException">The disk refuses it.</exception>
    void WriteRecovery(PendingRecovery? recovery);

    /// <summary>The records in the order in which they were appended, up to the first damaged one.</summary>
    IReadOnlyList<ReadOnlyMemory<byte>> ReadLog();

    /// <exception cref="IOException">The disk refuses them, and none was appended.</exception>
    void Append(IReadOnlyList<ReadOnlyMemory<byte>> records);
}
