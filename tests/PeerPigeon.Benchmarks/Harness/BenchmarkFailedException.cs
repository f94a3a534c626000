namespace PeerPigeon.Benchmarks;

/// <summary>Thrown when the measured code produced a wrong result, which makes its timing meaningless.</summary>
internal sealed class BenchmarkFailedException(string message) : Exception(message);
