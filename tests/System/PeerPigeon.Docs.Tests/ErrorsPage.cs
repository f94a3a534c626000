using System.Globalization;
using PeerPigeon.Actors;

namespace PeerPigeon.Docs.Tests;

/// <summary>Generates the reference of error codes.</summary>
internal static class ErrorsPage
{
    public static GeneratedPage Write()
    {
        GeneratedPage page = new("Error codes", "MeshErrors");
        page.Add("`MeshException.Code`, the [HTTP API and JSON Lines](../build/api.md) use the same codes. The status is the usual one over HTTP.");
        page.AddTable(["Code", "Status", "Meaning"], MeshErrors.All.OrderBy(error => error.Code, StringComparer.Ordinal).Select(error => new[]
        {
            $"`{error.Code}`", Problems.StatusOf(error.Code).ToString(CultureInfo.InvariantCulture), GeneratedPage.Escape(error.Meaning),
        }));
        return page;
    }
}
