using PeerPigeon.Actors;

namespace PeerPigeon.Simulation;

/// <summary>Checks the outcome of each request against the handlers that really ran it.</summary>
internal sealed class OutcomesTrue(SimulatedWorld world, Findings findings) : Checker(world, findings)
{
    /// <summary>The outcome of a request that was answered.</summary>
    public const string Ok = "ok";

    private readonly List<(int Runs, string? Outcome)> _requests = [];

    public int Count => _requests.Count;

    /// <summary>Registers a request that is about to be made, and returns its number.</summary>
    public int Add()
    {
        _requests.Add((0, null));
        return _requests.Count - 1;
    }

    public void Ran(int number) => _requests[number] = (_requests[number].Runs + 1, _requests[number].Outcome);

    public void Ended(int number, string outcome) => _requests[number] = (_requests[number].Runs, outcome);

    /// <summary>The outcomes of the requests from this number on.</summary>
    public IEnumerable<string?> Since(int number) => _requests.Skip(number).Select(request => request.Outcome);

    /// <summary>Call it when no request is on its way any more, because one could still run after its caller has given up.</summary>
    public void Check()
    {
        foreach ((int number, (int runs, string? outcome)) in _requests.Index())
        {
            bool isTrue = outcome switch
            {
                null => false,
                Ok or MeshErrors.HandlerFailed => runs == 1,
                MeshErrors.OutcomeUnknown => runs <= 1,
                _ => runs == 0,
            };
            if (!isTrue)
                Report($"{outcome} {runs}", $"request #{number} ran {runs} times, and its outcome is {outcome ?? "missing"}");
        }
    }
}
