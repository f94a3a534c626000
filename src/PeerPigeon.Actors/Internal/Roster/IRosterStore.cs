namespace PeerPigeon.Actors;

/// <summary>Where a member of a managed network keeps what it knows. Writes block until they are durable.</summary>
internal interface IRosterStore
{
    /// <returns>Null if the peer is in no managed network.</returns>
    string? ReadProfile();

    /// <exception cref="IOException">The disk refuses it.</exception>
    void WriteProfile(string json);

    /// <summary>The records in the order in which they were appended, up to the first damaged one.</summary>
    IReadOnlyList<ReadOnlyMemory<byte>> ReadLog();

    /// <exception cref="IOException">The disk refuses them, and none was appended.</exception>
    void Append(IReadOnlyList<ReadOnlyMemory<byte>> records);
}
