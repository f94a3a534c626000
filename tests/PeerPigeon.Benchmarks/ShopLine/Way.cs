namespace PeerPigeon.Benchmarks;

/// <summary>The ways in which a <see cref="LineClient"/> sends data.</summary>
internal enum Way
{
    Request,
    Topic,
    Durable,
    Document,
    File,
    Stream,
}
