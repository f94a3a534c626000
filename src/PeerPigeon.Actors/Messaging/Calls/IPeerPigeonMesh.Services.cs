namespace PeerPigeon.Actors;

// Byte streams (docs/build/streams.md).
public partial interface IPeerPigeonMesh
{
    /// <summary>Offers a service to the members of the home network, and runs a handler for each stream that one of them opens.</summary>
    /// <param name="service">
    /// A name such as <c>printer</c>. In a managed network, the policy's <c>serve</c> and <c>call</c> rules apply to it.
    /// </param>
    /// <param name="handler">
    /// Gets the stream, the caller, and a token that is cancelled if the stream breaks. The stream is closed when it returns, and aborted if it
    /// throws, even if the handler has disposed it.
    /// </param>
    /// <returns>Withdraws the service and aborts its streams when it is disposed.</returns>
    /// <exception cref="MeshException">The name is invalid, in use or forbidden, or the home network is "global".</exception>
    IAsyncDisposable Accept(string service, Func<ServiceStream, MeshMember, CancellationToken, Task> handler);

    /// <summary>Opens a byte stream to a service. Dispose it when you are done.</summary>
    /// <param name="to">One member, or several. Of those that offer the service, the healthy one with the fewest streams is tried first.</param>
    /// <param name="service">The name that was given to <see cref="Accept"/> or <c>--expose</c>.</param>
    /// <param name="cancellationToken">Ends the wait, but not the stream.</param>
    /// <remarks>
    /// With one candidate that announces the service and is in session, this does not wait for it, so a refusal fails the first read. With
    /// several, it tries the next one after a refusal, or after 4 s without an answer. Such a balanced stream breaks as soon as its member leaves
    /// the member list, if another member can take over.
    /// </remarks>
    /// <exception cref="MeshException">No member has accepted the stream.</exception>
    /// <example>
    /// <code>
    /// await using ServiceStream download = await mesh.OpenAsync(To.Name("office"), "firmware", stop);
    /// await using FileStream file = File.Create("firmware.bin");
    /// await download.CopyToAsync(file, stop);
    /// </code>
    /// </example>
    Task<ServiceStream> OpenAsync(To to, string service, CancellationToken cancellationToken = default);
}
