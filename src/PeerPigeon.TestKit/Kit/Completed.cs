namespace PeerPigeon.TestKit;

/// <summary>Wraps synchronous results for the test kit's asynchronous members.</summary>
internal static class Completed
{
    /// <summary>Receives the messages when enumeration starts.</summary>
    public static async IAsyncEnumerable<T> Each<T>(Func<IEnumerable<T>> receive)
    {
        await Task.CompletedTask;
        foreach (T message in receive())
            yield return message;
    }
}
