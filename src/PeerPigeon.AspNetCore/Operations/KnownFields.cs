using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>Refuses the fields that a call does not read, so that no misspelt option is ignored.</summary>
internal static class KnownFields
{
    /// <param name="what">What the names are: "field" or "query parameter".</param>
    /// <exception cref="MeshException"><see cref="MeshErrors.BadCommand"/>.</exception>
    public static void Require(IEnumerable<string> names, string[] known, string what = "field")
    {
        foreach (string name in names)
        {
            if (Array.IndexOf(known, name) >= 0)
                continue;
            string remedy = known.Length == 0 ? "it takes none" : $"use only {string.Join(", ", known)}";
            throw new MeshException(MeshErrors.BadCommand, $"'{Printable.Brief(name)}' is not a {what} of this call; {remedy}");
        }
    }
}
