namespace PeerPigeon.Transport;

/// <summary>The message keys of a managed network, which change while it runs. Thread-safe.</summary>
internal interface IMessageKeys
{
    /// <summary>The key to encrypt with. Its hint begins the salt, so that a reader need not try thousands of keys.</summary>
    (uint Hint, ReadOnlyMemory<byte> Secret) Current();

    /// <summary>The keys with a hint, and those of an adopted private network, whose ciphertexts have none.</summary>
    IEnumerable<ReadOnlyMemory<byte>> Candidates(uint hint);
}
