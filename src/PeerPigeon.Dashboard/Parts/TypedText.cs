using System.Globalization;
using System.Text;
using Microsoft.AspNetCore.Components;
using Microsoft.JSInterop;
using PeerPigeon.Actors;

namespace PeerPigeon.Dashboard.Parts;

/// <summary>
/// Reads the full text of an input field as a stream, because one message from the browser is limited to 32 KiB and a longer one would close the
/// circuit.
/// </summary>
internal static class TypedText
{
    /// <summary>Reads a field.</summary>
    /// <param name="field">The input element.</param>
    /// <param name="maxBytes">The maximum size in UTF-8 bytes. The mesh applies its own, lower limits.</param>
    /// <param name="empties">Whether to clear the field afterwards. Text that is too long is left in place.</param>
    /// <exception cref="MeshException"><see cref="MeshErrors.TooLarge"/>, with its length.</exception>
    public static async Task<string> ReadAsync(IJSRuntime script, ElementReference field, int maxBytes, bool empties)
    {
        await using IJSStreamReference typed = await script.InvokeAsync<IJSStreamReference>("pigeon.typed", field, empties ? maxBytes : 0);
        if (typed.Length == 0)
            return "";
        if (typed.Length > maxBytes)
            throw new MeshException(
                MeshErrors.TooLarge,
                string.Create(
                    CultureInfo.InvariantCulture, $"a text of {typed.Length:N0} bytes exceeds the limit of {maxBytes:N0}; split it"));
        await using Stream stream = await typed.OpenReadStreamAsync(maxBytes);
        using StreamReader text = new(stream, Encoding.UTF8);
        return await text.ReadToEndAsync();
    }
}
